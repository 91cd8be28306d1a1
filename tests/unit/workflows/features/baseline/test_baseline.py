"""The baseline settings of sshd and the kernel: deploy and documentation."""

import re

import pytest

from roles.engine.installed_files import checksum
from roles.engine.member import Member
from session_cluster.features.baseline import steps as baseline
from session_cluster.features.baseline.declarations import (
    BaselineFacts,
    BaselinePaths,
    BaselineSettings,
)
from session_cluster.features.baseline.files import baseline_files, kernel_settings, sshd_options
from tests.unit.doubles.executed_steps import executed
from tests.unit.doubles.own_network import run_in_own_network
from tests.unit.doubles.role import PROJECT, OneRole, role_facts, role_settings

DOCUMENT = (PROJECT / ".github/details/hosts.md").read_text(encoding="utf-8")
NAMED_INTERFACE = r"\.(all|default)\."


@pytest.mark.parametrize(
    ("enabled", "found", "actions"),
    [
        (False, [], []),
        (True, [], ["try"]),
        (True, [f"baseline {checksum(*baseline_files().values())}"], []),
        (True, ["baseline ofanotherversion"], ["try"]),
        (False, [f"baseline {checksum(*baseline_files().values())}"], ["leave"]),
    ],
)
def test_baseline_is_applied_or_removed_as_configured(
    enabled: bool, found: list[str], actions: list[str]
) -> None:
    facts = {Member("app1", "192.0.2.11"): role_facts(BaselineFacts, *found)}
    run = OneRole(role_settings(BaselineSettings, baseline=enabled), facts)
    scripts = executed(run, baseline.apply)
    assert [each["action"] for name, each in scripts.items() if name != "confirm"] == actions


def test_documentation_lists_every_baseline_setting() -> None:
    documented = (
        DOCUMENT[: DOCUMENT.index("### Rules that are not applied")].replace(" = ", " ").lower()
    )
    for name, value in {**sshd_options(), **kernel_settings()}.items():
        assert f"`{re.sub(NAMED_INTERFACE, '.*.', name)} {value}`".lower() in documented


def test_baseline_wins_over_an_earlier_file_that_names_a_key(tmp_path):
    keys = [f"net/ipv4/conf/{interface}/secure_redirects" for interface in ("all", "default")]
    (tmp_path / "10-image.conf").write_text("".join(f"{key} = 1\n" for key in keys))
    (tmp_path / "60-kit.conf").write_text(baseline_files()[BaselinePaths.kernel_baseline])
    # The prefix leaves out the settings that a network namespace shares with the machine.
    boot = f"/usr/lib/systemd/systemd-sysctl --prefix=/net/ipv4/conf {tmp_path}/*.conf"
    ended = run_in_own_network(f"{boot} && cd /proc/sys && cat {' '.join(keys)}")
    assert ended.stdout.split() == ["0", "0"], ended.stderr
