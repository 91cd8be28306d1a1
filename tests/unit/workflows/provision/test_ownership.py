"""A run refuses a host on which it would replace what the kit has not made."""

from dataclasses import replace
from pathlib import Path
from shutil import which

import pytest
from pyinfra.context import ctx_host

from roles.agent.facts import facts_in
from roles.agent.redis.facts import FoundRedis
from roles.engine.errors import RefusedError
from roles.lb.existing_sites import NginxSite
from roles.system.entries import read_entries
from roles.system.facts import Listener
from session_cluster.commands.deploy import hosts as checks
from session_cluster.commands.deploy.preflight import ownership_errors, preflight_errors
from session_cluster.commands.deploy.warnings import announced_app_warnings
from session_cluster.commands.retire.steps import ENTRIES_SCRIPT
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.examples import KEPT_REVISIONS, cluster, facts
from tests.unit.doubles.retired_host import MARK, SITE, RetiredHost
from tests.unit.doubles.role import FRESH_HOST

OWN = "written by hand\n"
KITS_USER = "/opt/site:/usr/sbin/nologin"
UNITS = "/etc/systemd/system"


@pytest.fixture
def host(tmp_path, monkeypatch):
    return RetiredHost(tmp_path, monkeypatch)


def one_vm(**data):
    site = cluster(app_name="site", **data)
    return replace(site, every_lb=site.app[:1], every_redis=site.app[:1])


def facts_of(host, owners=None, **more):
    """Read the host's files with the real script. They belong to root, except for `owners`."""
    entries = {}
    for path, entry in read_entries(
        facts_in(host.run_script(host.host, ENTRIES_SCRIPT, SITE.variables).lines)
    ).items():
        owner, mode = (owners or {}).get(path, "root 755").split()
        entries[path] = replace(entry, owner=owner, mode=mode)
    return facts(entries=entries, **more)


def refusal(host, owners=None, **more):
    site = one_vm()
    return " ".join(ownership_errors(site, site.app[0], facts_of(host, owners, **more)))


def link(host, path, target):
    place = Path(f"{host.root}{path}")
    place.parent.mkdir(parents=True, exist_ok=True)
    place.symlink_to(f"{host.root}{target}")


def test_new_host_is_accepted(host):
    assert refusal(host) == ""


@pytest.mark.parametrize(
    ("file", "named"),
    [
        (SITE.unit_file, ""),
        (f"{UNITS}/site@.service", ""),
        (f"{UNITS}/site@blue.service", ""),
        (f"{UNITS}/site@.service.d/own.conf", f"{UNITS}/site@.service.d"),
        ("/usr/lib/systemd/system/site.service", ""),
        ("/run/systemd/transient/site.service", ""),
        ("/etc/init.d/site", ""),
        (SITE.environment_file, ""),
        (SITE.properties_file, ""),
        ("/etc/site/green.env", ""),
        ("/opt/site/current/site.jar", SITE.current),
        ("/opt/site/releases/20260101 noon/site.jar", SITE.releases),
        ("/opt/site/releases/site-1.0.jar", SITE.releases),
        ("/var/lib/site/site.mv.db", SITE.app_state),
        ("/var/log/site/site.log", SITE.app_logs),
        ("/var/cache/site/.index", SITE.app_cache),
        (SITE.site_file, ""),
        (SITE.site_link, ""),
        (SITE.upstream_file, ""),
        (f"{SITE.error_pages}/502.html", SITE.error_pages),
    ],
)
def test_file_of_someone_else_is_named(host, file, named):
    host.write(file, OWN)
    assert f"has not made: {named or file}. To deploy next to it, choose another" in refusal(host)


@pytest.mark.parametrize("path", [SITE.unit_file, SITE.site_link, SITE.environment_file])
@pytest.mark.parametrize("target", ["/home/admin/own", "/missing"])
def test_link_to_another_place_is_named(host, path, target):
    host.write("/home/admin/own", OWN)
    link(host, path, target)
    assert f"has not made: {path}." in refusal(host)


@pytest.mark.parametrize("moment", ["before", "after"])
@pytest.mark.parametrize("program", ["find", "grep"])
@pytest.mark.parametrize("change", ["rm -f {file}", "echo '{mark}' >{file}"])
def test_own_file_that_comes_or_goes_meanwhile_is_not_named(host, change, program, moment):
    path = f"{SITE.configuration}/green.env"
    host.is_app_server()
    if change.startswith("rm"):
        host.write(path)
    commands = [change.format(file=f"{host.root}{path}", mark=MARK), f'{which(program)} "$@"']
    wrapper = host.folder / "bin" / program
    wrapper.write_text("\n".join(["#!/bin/sh", *commands[:: 1 if moment == "before" else -1]]))
    wrapper.chmod(0o755)
    assert refusal(host) == ""


@pytest.mark.parametrize(
    ("folder", "owner", "is_refused"),
    [
        (SITE.home, "root 755", False),
        (SITE.home, "admin 755", True),
        (SITE.configuration, "root 755", False),
        (SITE.configuration, "root 700", True),
        ("/usr/share/site", "root 750", True),
    ],
)
def test_folder_is_shared_only_if_it_keeps_its_owner_and_mode(host, folder, owner, is_refused):
    host.write(f"{folder}/keystore.p12", OWN)
    assert (f"has not made: {folder}." in refusal(host, {folder: owner})) is is_refused


def test_empty_disk_may_become_a_data_folder(host):
    host.write(f"{SITE.app_state}/lost+found/#12")
    assert refusal(host) == ""
    assert SITE.app_state in refusal(host, {SITE.app_state: "admin 755"})


@pytest.mark.parametrize(
    ("found", "named"),
    [
        ({"app_user": "/home/site:/bin/bash"}, "the user site"),
        ({"app_user": KITS_USER}, "the user site"),
        ({"has_app_group": True}, "the group site"),
    ],
)
def test_account_of_someone_else_is_named(host, found, named):
    assert f"has not made: {named}." in refusal(host, **found)


def test_refused_run_of_an_earlier_kit_does_not_make_anything_its_own(host):
    for file in (SITE.lock_guard, SITE.audit_log):
        host.write(file)
    host.write(SITE.unit_file, OWN)
    found = refusal(host, app_user="/home/site:/bin/bash")
    assert f"has not made: {SITE.unit_file}, the user site." in found


def test_deployed_host_is_recognized_after_edits_and_damage(host):
    host.is_app_server()
    host.is_lb()
    host.write(SITE.site_file, f"{OWN}{MARK}{OWN}")
    host.write(SITE.properties_file, "\0" * 64)
    host.write(SITE.upstream_file, "")
    link(host, "/etc/site/blue.yml", SITE.properties_file)
    link(host, f"{UNITS}/site@.service.d", f"{SITE.unit_file}.d")
    assert refusal(host, {SITE.home: "site 775"}, app_user="/opt/site:/bin/bash") == ""


def test_file_that_replaced_one_of_the_kit_is_named(host):
    host.is_app_server()
    host.write(SITE.unit_file, OWN)
    assert f"has not made: {SITE.unit_file}." in refusal(host)


# Version 0.1.0 gave the app's folder to its user.
@pytest.mark.parametrize("owner", ["root 755", "site 755"])
def test_interrupted_first_deploy_is_recognized(host, owner):
    host.write(SITE.lock_guard, "")
    for file in ("r1/java.options", "incoming-1.jar", ".unpacking/app.jar"):
        host.write(f"{SITE.releases}/{file}", OWN)
    host.write(f"{SITE.error_pages}/502.html", OWN)
    owners = {SITE.home: owner, SITE.releases: "root 750"}
    assert refusal(host, owners, app_user=KITS_USER) == ""
    # Whoever has given up on the kit then may have set the site up by hand.
    host.write(SITE.unit_file, OWN)
    assert f"has not made: {SITE.unit_file}." in refusal(host, owners, app_user=KITS_USER)


def test_retired_host_can_be_deployed_again(host):
    host.is_app_server()
    assert host.retire() == ""
    assert refusal(host, {SITE.app_state: "site 750"}, app_user=KITS_USER) == ""


def test_all_obstacles_are_listed_and_no_advice_stops_the_running_site(host):
    for file in (SITE.unit_file, SITE.site_file):
        host.write(file, OWN)
    link(host, SITE.site_link, SITE.site_file)
    found = facts_of(
        host,
        listeners=(Listener(8080, "site.service", "java"),),
        nginx_sites=(
            NginxSite(
                file=SITE.site_link,
                ports=frozenset({80}),
                default_at=frozenset(),
                names=("a.example",),
            ),
        ),
        found_redis=FoundRedis("runs", 3, ("127.0.0.1",)),
    )
    site = one_vm(server_names=["a.example"])
    files, port, name, redis = preflight_errors(site, site.app[0], found, None)
    assert f"{SITE.unit_file}, {SITE.site_file}." in files
    assert port.endswith("in use by java (site.service): choose another app_port.")
    assert name.endswith("another name in server_names, or choose another http_port.")
    assert "Only if no running app needs it, set adopt_redis" in redis


@pytest.mark.parametrize(
    ("data", "found", "is_refused"),
    [
        ({}, {}, True),
        ({"tls": "self_signed", "server_names": ["a.example"]}, {}, False),
        # The settings switch off what they have switched on.
        ({}, {"redirects_to_tls": True}, False),
    ],
)
def test_https_that_certbot_has_added_to_the_site_stays(data, found, is_refused):
    port, site = frozenset({443}), one_vm(**data)
    sites = (
        NginxSite(
            file=SITE.site_link,
            ports=port,
            default_at=frozenset(),
            names=("a.example",),
            tls_at=port,
        ),
    )
    errors = " ".join(ownership_errors(site, site.lb[0], facts(nginx_sites=sites, **found)))
    assert ("HTTPS at port 443 was added" in errors) is is_refused


def with_foreign_units(hosts):
    unit = Paths("image-studio").unit_file
    lines = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS, f"entry f\troot\t644\t{unit}"]
    hosts.all_facts = {"app1": lines, "app2": lines}


@pytest.mark.parametrize("work", ["deploy", "rollback", "rotation", "drain", "patch", "drill"])
def test_every_kind_of_run_names_the_obstacles_of_all_hosts(hosts, work):
    with_foreign_units(hosts)
    run = hosts.run(work)
    with ctx_host.use(run.host(run.cluster.app[0])), pytest.raises(RefusedError) as refused:
        list(checks.check_host._inner(run, run.cluster.app[0]))
    lines = str(refused.value).splitlines()
    assert [line.partition(":")[0] for line in lines if "has not made" in line] == ["app1", "app2"]


def test_plan_warns_a_site_that_is_the_default_only_by_its_order(hosts, monkeypatch):
    run = hosts.run()
    blog = NginxSite(
        file="/etc/nginx/blog",
        ports=frozenset({80}),
        default_at=frozenset(),
        names=("blog.example",),
    )
    for site, warns in ((blog, True), (replace(blog, default_at=blog.ports), False)):
        monkeypatch.setattr(run, "facts", lambda _, site=site: facts(nginx_sites=(site,)))
        assert ("/etc/nginx/blog will get only" in " ".join(announced_app_warnings(run))) is warns
