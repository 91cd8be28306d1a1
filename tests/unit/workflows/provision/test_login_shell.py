"""A host on which the SSH user's login shell is a C shell."""

import os
import pwd
import subprocess

import pytest

from roles.app.ownership import SHELL
from roles.engine.scripts import script_part
from session_cluster.commands.deploy.hosts import preflight_refusal
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import facts


def shell_refusals(monkeypatch, shell: str, is_prepared: bool = False) -> list[str]:
    """Return a deploy's refusals that concern the login shell, which all hosts have."""
    run = AnsweringHosts(monkeypatch).run(app_name="shop")
    paths = run.settings.paths
    prepared = {
        "app_user": f"{paths.home}:{SHELL}",
        "folders": {paths.home: "root:root 755", paths.releases: "root:shop 750"},
    }
    found = facts(login_shell=shell, **(prepared if is_prepared else {}))
    monkeypatch.setattr(run, "facts", lambda member: found)
    return [line for line in preflight_refusal(run).splitlines() if "login shell" in line]


@pytest.mark.parametrize("shell", ["/usr/bin/tcsh", "/bin/csh", "/bin/bsd-csh"])
def test_new_app_server_with_c_shell_is_refused(monkeypatch, shell):
    refusals = shell_refusals(monkeypatch, shell)
    assert [line.partition(":")[0] for line in refusals] == ["app1", "app2"]
    assert f"login shell is {shell}" in refusals[0] and "chsh -s /bin/bash" in refusals[0]


@pytest.mark.parametrize("shell", ["/bin/bash", "/bin/sh", "/usr/bin/zsh", ""])
def test_other_shells_are_accepted(monkeypatch, shell):
    assert not shell_refusals(monkeypatch, shell)


def test_app_server_that_is_already_set_up_may_have_c_shell(monkeypatch):
    assert not shell_refusals(monkeypatch, "/usr/bin/tcsh", is_prepared=True)


@pytest.mark.parametrize("sudo_user", ["nobody", ""])
def test_facts_have_the_shell_of_the_user_who_ran_sudo(sudo_user):
    script = f"{script_part('app/scripts/parts/facts.sh')}\nprint_login_shell"
    environment = {"PATH": os.environ["PATH"], "SUDO_USER": sudo_user}
    output = subprocess.check_output(["sh", "-c", script], env=environment, text=True)
    assert output == f"login_shell {pwd.getpwnam(sudo_user or 'root').pw_shell}\n"
