"""A site's life on small VMs behind NAT that differ from Debian as Ubuntu does; in this order."""

import json
import re
import shutil
from dataclasses import replace

import httpx
import pytest

from lab.commands import BIN
from lab.lifecycle import bring_up
from lab.topology import Topology
from tests.apps.old_boot import JOURNEY, notes
from tests.lab import releases
from tests.lab.guides import Reader
from tests.lab.installed import InstalledKit, add_lab_settings, init, install
from tests.lab.redis_logins import REFUSED_LOGIN
from tests.lab.regulars import regulars
from tests.lab.rig import ACTIVE_UNIT, APP, CLOUD, WORKER, Rig, wait_until

SITE = "production.py"
NOTES = f"journey={json.dumps(JOURNEY)}"
STICKY = "session_profile=sticky"


@pytest.fixture(scope="module")
def rig():
    small = {"cloud": CLOUD, "memory_gb": 1, "like_ubuntu": True, "bare": 2}
    with Rig(Topology(f"session-vm{WORKER}", "trixie", {"app": 2}, **small)).running() as rig:
        yield rig


@pytest.fixture(scope="module")
def kit(rig, tmp_path_factory):
    """Provide the kit as the README installs it, with the newest packages that it allows."""
    kit = install(tmp_path_factory.mktemp("site"), is_pinned=False)
    init(kit, rig, "app1")
    add_lab_settings(kit, 'firewall = "auto"')
    kit.run("deploy", "-y", SITE)
    return kit


def run(kit, command, *data, **options):
    given = [f"--data={each}" for each in data]
    return kit.run(*command.split(), SITE, *given, **options)


def test_init_names_the_ports_that_are_closed_between_hosts(rig, tmp_path):
    with rig.in_cloud(replace(CLOUD, open_ports=(22,), private_ports=(22,))):
        output = init(
            InstalledKit(BIN / "session-cluster", tmp_path), rig, "app1", "app2", exit_code=1
        )
    first, second = rig.address("app1"), rig.address("app2")
    assert f"port 8080 and 18080 from {first} to {second}" in output
    assert f"port 6379 from {second} to {first}" in output
    assert "can't connect to port 80" in output


def test_closed_port_is_the_only_failure_of_verify_and_status(kit, rig):
    with rig.in_cloud(replace(CLOUD, open_ports=(22,))):
        output = kit.run("verify", SITE, exit_code=1)
        assert "1 failed" in output and "Allow TCP port 80" in output
        assert "can't connect to port 80" in kit.run("status", "--check", SITE, exit_code=1)


@pytest.mark.parametrize(
    ("block", "undo"),
    [
        ("ufw logging off && ufw allow 22/tcp && ufw --force enable", "ufw --force reset"),
        (
            "iptables -A INPUT -i lo -j ACCEPT && iptables -A INPUT -p tcp --dport 22 -j ACCEPT"
            " && iptables -A INPUT -p tcp -j REJECT --reject-with icmp-host-prohibited",
            "iptables -F INPUT",
        ),
    ],
    ids=["ufw", "iptables"],
)
def test_printed_command_opens_the_hosts_own_firewall(kit, rig, block, undo):
    try:
        rig.run("app1", block)
        (command,) = re.findall("run `(.+)` there", kit.run("deploy", "-y", SITE))
        assert command.split()[1] == block.split()[0]
        rig.run("app1", command)
        rig.serves()
    finally:
        rig.run("app1", undo)


def test_update_of_a_library_restarts_no_service_of_the_site(kit, rig):
    processes = f"systemctl show -p MainPID {ACTIVE_UNIT} nginx redis-server"
    before = rig.run("app1", processes)
    output = rig.run("app1", "apt-get install -qy --reinstall libc6")
    assert rig.run("app1", processes) == before
    assert f"{APP}@" in output.partition("deferred")[2]


def test_sudo_rs_gets_its_password_for_every_kind_of_command(kit, rig):
    rules, password = "/etc/sudoers.d/admin", {"SUDO": "open sesame"}
    rig.run("app1", f"echo admin:open sesame | chpasswd && sed -i s/NOPASSWD/PASSWD/ {rules}")
    try:
        for command in ("deploy -y", "verify -k test_hosts", "backup"):
            run(kit, command, "sudo_password_from=SUDO", "baseline=true", **password)
    finally:
        rig.run("app1", f"sed -i s/PASSWD/NOPASSWD/ {rules}")


def test_releases_on_one_vm_of_1_gb_keep_requests_and_sessions(kit, rig):
    # As much as a real VM's kernel and services use.
    rig.run("app1", "head -c 150M /dev/zero >/run/system")
    with regulars(rig):
        run(kit, "deploy -y", "release_label=small")
    run(kit, "deploy -y", STICKY)
    run(kit, "drain -y", STICKY, "allow_session_loss=true")
    with regulars(rig):
        run(kit, "deploy -y", STICKY, "release_label=small")
        # Leave 200 MB, which is no room for a handover.
        spare = "awk '/MemAvailable/ { print $2 - 200 * 1024 }' /proc/meminfo"
        rig.run("app1", f"head -c $({spare})K /dev/zero >>/run/system")
        output = run(kit, "rollback -y", STICKY)
    assert "MB of memory are needed" in output, output
    rig.run("app1", "rm /run/system")


def test_host_that_runs_short_of_memory_stops_the_draining_slot(kit, rig):
    run(kit, "deploy -y", STICKY, "restarts=side_by_side", "release_label=new", "linger=1h")
    active = rig.slots()["active"]
    # Takes memory in small steps until only one JVM is left.
    hog = (
        f"while (`pgrep -c -u {APP} java` > 1 && @taken < 2000) {{"
        " `grep MemAvailable /proc/meminfo` =~ /(\\d+)/; my $free = $1 / 1024;"
        ' push @taken, "x" x (($free > 160 ? 16 : $free > 40) << 20); select $a, $a, $a, 0.1 }'
    )
    rig.run("app1", f"perl -e '{hog}'")
    wait_until(lambda: rig.slots() == {"active": active})
    rig.run("app1", "journalctl | grep 'stops, because the host is short of memory'")


def test_newer_java_is_installed_for_a_jar_that_needs_it(kit, rig, tmp_path):
    jar = releases.for_java(tmp_path / "new.jar", 25)
    run(kit, "deploy -y", jar)
    assert "java-25" in rig.run("app1", f"systemctl show -p ExecStart {ACTIVE_UNIT}")
    run(kit, "verify -k packages")
    assert "Nothing was changed" in run(kit, "deploy -y", jar)


@pytest.mark.parametrize("boot", ["2.7", pytest.param("3.1", marks=pytest.mark.sweep)])
def test_older_spring_boot_works_in_both_profiles(kit, tmp_path, boot):
    app = (f"app_jar={notes(tmp_path, boot, 'redis')}", NOTES)
    for profile in ("sticky", "clustered"):
        run(kit, "deploy -y", *app, f"session_profile={profile}")
        run(kit, "verify -k sessions", *app, f"session_profile={profile}")
    run(kit, "rotate -y", *app)


@pytest.mark.sweep
def test_failed_health_check_shows_its_root_cause(kit, tmp_path):
    jar = notes(tmp_path, "3.1", "redis", "factory")
    output = run(kit, "deploy -y", f"app_jar={jar}", NOTES, exit_code=1)
    assert re.search(f"root cause: .*{REFUSED_LOGIN}", output)
    assert "kit.notes.RedisConfig creates its own" in output


def test_sessions_in_a_database_stay_there(kit, rig, tmp_path):
    run(kit, "deploy -y", f"app_jar={notes(tmp_path, '3.1', 'jdbc')}", NOTES, STICKY)
    # Tomcat's own sessions have JSESSIONID.
    assert "SESSION" in httpx.post(rig.url, data={"text": "kept"}, trust_env=False).cookies


def test_second_server_needs_its_private_address_and_open_ports(kit, rig, tmp_path):
    kit = replace(kit, folder=shutil.copytree(kit.folder, tmp_path / "site"))
    inventory, private = kit.folder / SITE, rig.address("app2")
    text, public = inventory.read_text(), rig.visible_address("app2")
    inventory.write_text(text.replace("app = [", f"app = [{public!r},"))
    kit.run("host-keys", SITE, "--add")
    assert f'set "address": "{private}"' in run(kit, "deploy -y", exit_code=1)
    rig.run("app2", f"! test -e /opt/{APP} && ! command -v java")
    inventory.write_text(text.replace("app = [", f"app = [{(public, {'address': private})!r},"))
    with rig.in_cloud(replace(CLOUD, private_ports=(22,))):
        assert f"port 6379 from {private} to" in run(kit, "deploy -y", exit_code=1)


def test_guide_adds_a_second_server_and_swaps_to_redis(kit, rig):
    reader = Reader.on(rig, kit)
    reader.add(f"group_data/{SITE}", 'session_profile = "sticky"')
    run(kit, "deploy -y")
    run(kit, "drain -y", "allow_session_loss=true")
    with regulars(rig, inventory=kit.folder / SITE):
        reader.follow("second-server#")
        # With 1 GB, a few MB decide whether `auto` would leave a slot draining.
        run(kit, "deploy -y", "release_label=lingering", "linger=1h", "restarts=side_by_side")
        reader.follow("releases#End the draining")
        verified = reader.follow("second-server#Swap the session profile")
    assert f"served by {rig.visible_address('app1')} and {rig.visible_address('app2')}" in verified
    assert [list(rig.slots(name)) for name in ("app1", "app2")] == [["active"], ["active"]]


def test_guide_adds_a_third_vm_and_deploys_while_it_is_down(kit, rig):
    grown = Rig(replace(rig.topology, counts={"app": 3}, bare=3))
    bring_up(grown.topology)
    reader = Reader.on(grown, kit)
    reader.follow("second-server#Survive the loss of a VM")
    run(kit, "verify -k redis_hosts")
    grown.container("app3").kill()
    reader.follow("troubleshooting#A host is down")
    grown.serves()
