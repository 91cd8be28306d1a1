"""Removal of an app from a host, and the files that stay there, by the real scripts."""

import json

import pytest
from pyinfra.api.state import StateStage

from roles.lb.needrestart import hook_text
from roles.lb.paths import nginx_default_file
from session_cluster.features.firewall.files import (
    firewall_table,
    port_filter_files,
    render_closings,
)
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.retired_host import BLOG, SITE, RetiredHost

pytestmark = pytest.mark.thorough

DATA = {f"{SITE.app_state}/data", SITE.audit_log, SITE.rotation_file}


def test_retired_app_server_keeps_only_data_and_logs(
    host: RetiredHost, caplog: pytest.LogCaptureFixture
) -> None:
    host.is_app_server()
    host.write(f"{SITE.home}/.upload-1/incoming.jar")
    assert host.retire() == ""
    assert host.files() == DATA
    assert host.commands == ["disable site.service"]
    assert caplog.messages[-1].endswith(
        "Removed site.service with its environment, its properties, its releases and the revisions "
        "it kept. Left: the packages, the user site, /var/log/session-cluster/site.log, "
        "/var/lib/site."
    )
    entry = json.loads(host.text(SITE.audit_log).splitlines()[-1])
    assert (entry["what"], entry["outcome"]) == ("retire", "succeeded")


def test_retired_app_server_loses_its_redis_follower(host: RetiredHost) -> None:
    host.is_app_server()
    host.write(SITE.follower_program)
    host.write(SITE.follower_unit_file)
    (host.folder / "active" / SITE.follower_unit).touch()
    assert host.retire() == ""
    assert host.files() == DATA
    assert host.commands == ["disable site.service", f"disable {SITE.follower_unit}"]


@pytest.mark.parametrize("owner", ["this app", "another app too", "the operator"])
def test_hook_for_needrestart_is_removed_with_the_last_app(host: RetiredHost, owner: str) -> None:
    host.is_lb()
    host.write(SITE.needrestart_file)
    host.write(Paths.needrestart_hook, "#!/bin/sh\n" if owner == "the operator" else hook_text())
    if owner == "another app too":
        host.write(BLOG.needrestart_file)
    assert host.retire() == ""
    assert (Paths.needrestart_hook in host.files()) == (owner != "this app")


@pytest.mark.parametrize("is_shared", [False, True])
def test_baseline_is_removed_with_the_last_app_that_uses_it(
    host: RetiredHost, is_shared: bool
) -> None:
    host.is_app_server()
    host.write(SITE.baseline_mark)
    baseline = {Paths.sshd_baseline, Paths.kernel_baseline}
    for path in baseline:
        host.write(path)
    if is_shared:
        host.write(BLOG.baseline_mark)
    (host.folder / "active/ssh").touch()
    assert host.retire() == ""
    assert host.files() == DATA | (baseline | {BLOG.baseline_mark} if is_shared else set())
    assert host.commands == ["disable site.service", *([] if is_shared else ["reload ssh"])]


def test_files_of_the_operator_are_kept_and_reported(
    host: RetiredHost, caplog: pytest.LogCaptureFixture
) -> None:
    host.is_app_server()
    host.write(f"{SITE.configuration}/keystore.p12")
    host.write(f"{SITE.unit_file}.d/own.conf")
    assert host.retire() == ""
    operator_files = {f"{SITE.configuration}/keystore.p12", f"{SITE.unit_file}.d/own.conf"}
    assert host.files() == DATA | operator_files
    assert f"/etc/site, {SITE.unit_file}.d." in caplog.messages[-1]


def test_retiring_does_not_change_other_apps(host: RetiredHost) -> None:
    host.is_app_server(BLOG)
    host.is_lb(BLOG)
    before = host.files()
    host.is_app_server()
    host.is_lb()
    assert host.retire() == ""
    assert host.files() == before | DATA
    assert host.commands == ["reload nginx", "disable site.service"]


def test_retired_load_balancer_loses_its_site(host: RetiredHost) -> None:
    host.is_lb()
    assert host.retire() == ""
    assert host.files() == {SITE.audit_log, SITE.rotation_file}
    assert host.commands == ["reload nginx"]


def test_retired_load_balancer_loses_its_certificate_and_renewal(host: RetiredHost) -> None:
    host.is_lb()
    host.speaks_https()
    assert host.retire() == ""
    # The real certbot would delete the renewal file; here it is a stand-in.
    assert host.files() == {SITE.audit_log, SITE.rotation_file, SITE.renewal_file}
    deletion = f"certbot delete --non-interactive --cert-name {SITE.lineage}"
    assert host.commands == ["reload nginx", deletion]


@pytest.mark.parametrize(("port", "stays"), [(443, True), (8443, False)])
def test_tls_files_that_another_site_needs_are_kept(
    host: RetiredHost, port: int, stays: bool
) -> None:
    host.is_lb(BLOG)
    host.speaks_https(BLOG, port)
    host.is_lb()
    host.speaks_https()
    assert host.retire() == ""
    kept = {Paths.ticket_key, nginx_default_file(port), BLOG.certificate_file, BLOG.renewal_hook}
    assert kept <= host.files()
    assert (nginx_default_file(443) in host.files()) is stays
    assert not {SITE.certificate_file, SITE.renewal_hook} & host.files()


def test_site_is_restored_if_nginx_fails_without_it(host: RetiredHost) -> None:
    host.is_lb()
    before = host.files()
    (host.folder / "refuses").write_text("host not found in upstream site")
    assert host.retire() == "failed"
    assert host.files() == before | {SITE.rotation_file} and host.commands == []
    entry = json.loads(host.text(SITE.audit_log).splitlines()[-1])
    assert entry["outcome"].endswith("so the site stays: host not found in upstream site")


def test_retiring_again_changes_nothing(
    host: RetiredHost, caplog: pytest.LogCaptureFixture
) -> None:
    host.is_app_server()
    assert host.retire() == ""
    commands = host.commands
    assert host.retire(StateStage.Prepare) == ""
    assert caplog.messages[-1].strip() == "app1: site is already removed."
    assert host.retire() == "" and host.commands == commands


def test_retiring_plan_lists_what_is_removed(
    host: RetiredHost, caplog: pytest.LogCaptureFixture
) -> None:
    host.is_lb()
    host.is_redis("site")
    assert host.retire(StateStage.Prepare) == ""
    assert caplog.messages == [
        "    app1: will stop and remove nginx's site site, Redis with its users and their "
        "passwords. Data and logs stay."
    ]
    assert host.commands == []


@pytest.mark.parametrize(("others", "limit"), [([], None), (["# Old workers: 70 s\n"], "70s;")])
def test_nginx_shutdown_timeout_depends_on_the_remaining_apps(
    host: RetiredHost, others: list[str], limit: str | None
) -> None:
    host.is_lb()
    host.write(Paths.nginx_conf)
    host.write(Paths.nginx_shutdown_file, "worker_shutdown_timeout 300s;\n")
    for text in others:
        host.write(BLOG.site_link, text)
    assert host.retire() == ""
    if limit is None:
        assert Paths.nginx_shutdown_file not in host.files()
    else:
        assert host.text(Paths.nginx_shutdown_file).splitlines()[-1].endswith(limit)


def test_firewall_is_removed_with_the_last_app_that_uses_it(host: RetiredHost) -> None:
    shared = port_filter_files() | {Paths.firewall_table: firewall_table()}
    for path, text in shared.items():
        host.write(path, text)
    (host.folder / "active" / Paths.firewall_unit).touch()
    host.write(SITE.firewall_rules, "# Asked for by site\n")
    host.write(BLOG.firewall_rules, "# Asked for by blog\n")
    host.write(SITE.audit_log)
    assert host.retire() == ""
    assert host.files() == {*DATA - {f"{SITE.app_state}/data"}, BLOG.firewall_rules, *shared}
    assert host.commands == [f"reload-or-restart {Paths.firewall_unit}"]

    host.write(SITE.firewall_rules, "# Asked for by site\n")
    host.write(BLOG.firewall_rules, "\n".join(render_closings("blog", [8081])))
    assert host.retire() == ""
    assert host.commands[-1] == f"reload-or-restart {Paths.firewall_unit}"
    assert host.files() & set(shared) == set(port_filter_files())

    host.write(SITE.firewall_rules, "# Asked for by site\n")
    host.write(BLOG.firewall_rules, "# In case another app asks for a firewall\n")
    assert host.retire() == ""
    assert host.commands[-1] == f"disable {Paths.firewall_unit}"
    assert host.files() == {*DATA - {f"{SITE.app_state}/data"}, BLOG.firewall_rules}
