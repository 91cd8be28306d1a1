"""What happens to hosts between runs: they repair it, or the status and the plan name it.

The first site has one app server, and meets one accident after another: a late network, a full
disk, a busy apt, a power cut, a replaced Java. The second has two, and suffers the loss of one, a
killed rotation, broken packages and outages.
"""

import shlex
import signal
from pathlib import Path

import pytest

from lab import commands
from lab.light import JAVA
from roles.agent.limits import RENEW_SECONDS
from roles.agent.slots.jvm_limits import SPARE_SECONDS
from roles.app.spring import SHUTDOWN_SECONDS
from session_cluster.shared.cluster.paths import Paths
from tests.lab import prometheus, releases
from tests.lab.accidents import (
    apt_locked,
    boot_with_late_network,
    replace_program,
    with_unit_options,
)
from tests.lab.host_faults import wait_until_ready
from tests.lab.interrupting import converge, deploying
from tests.lab.operating import (
    REDIS_CLI,
    SSHD_CONFIG,
    assert_refused,
    existing,
    inventory_with,
    meanwhile,
    retire,
    status_rows,
)
from tests.lab.redis_logins import passwords, refused
from tests.lab.rig import ACTIVE_UNIT, APP, STICKY, Rig, wait_until
from tests.lab.updates import TOOLS, without_debians_updates

pytestmark = pytest.mark.sweep
PATHS = Paths(APP)
FIREWALL = "firewall=on"


def problems(rig, host):
    return " ".join(status_rows(rig)[host]["problems"])


def unit_property(rig, host, unit, name):
    return rig.run(host, f"systemctl show -p {name} --value {unit}").strip()


class TestOneAppServer:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-accidents", "bookworm", servers=1, light=True).running() as rig:
            yield rig

    def test_first_deploy_lets_nginx_survive_the_oom_kill_of_a_worker(self, rig):
        rig.deploy_well()
        # By default, systemd would stop all of nginx.
        assert unit_property(rig, "lb1", "nginx", "OOMPolicy") == "continue"

    def test_services_start_by_themselves_once_the_network_is_there(self, rig):
        boot_with_late_network(rig, {"lb1": "nginx", "app1": APP, "redis1": "redis-server"})
        wait_until(lambda: rig.serves() is None, 60)
        # Redis was started before its address existed, which is the case under test.
        assert int(unit_property(rig, "redis1", "redis-server", "NRestarts")) > 0
        rig.verify_well(only="ports or sessions")

    def test_disk_that_fills_is_named_before_it_is_full(self, rig):
        small_disk = "mount -t tmpfs -o size=20m none /var/log"
        with meanwhile(rig, "redis1", small_disk, "umount -l /var/log"):
            found = problems(rig, "redis1")
        assert "/var/log" in found and "20 MB" in found

    def test_large_access_log_is_rotated(self, rig):
        def logs_into_a_small_file():
            rig.serves()
            return rig.run("lb1", f"find {PATHS.access_log} -size +0 -size -99")

        unit = f"session-cluster-{APP}-logs"
        rig.run("lb1", f"systemctl is-active {unit}.timer && systemctl is-enabled logrotate.timer")
        rig.run("lb1", f"truncate -s 101M {PATHS.access_log} && systemctl start {unit}")
        wait_until(logs_into_a_small_file, 60)

    def test_verification_checks_the_target_of_a_link(self, rig):
        file, moved = f"/etc/nginx/sites-available/{APP}", "/etc/nginx/moved"
        link = f"mv {file} {moved} && ln -s {moved} {file}"
        with meanwhile(rig, "lb1", link, f"mv {moved} {file}"):
            rig.verify_well(only="owners_and_modes")

    def test_deploy_gives_up_on_a_busy_apt_after_the_configured_time(self, rig):
        rig.run("app1", "apt-get remove -qq curl")
        with apt_locked(rig, "app1") as holder:
            assert_refused(rig.deploy("apt_lock_timeout=1"), holder, "apt_lock_timeout")
        assert existing(rig, "app1", "/usr/bin/curl") == []
        rig.serves()

    def test_deploy_waits_for_apt_keeps_its_own_lock_and_ignores_a_dead_source(self, rig):
        source, lock = "/etc/apt/sources.list.d/dead.list", f"{PATHS.state}/lock"
        add_source = f"echo 'deb file:/nowhere stable main' >{source}"
        age = f"echo $(($(date +%s) - $(stat -c %Y {lock})))"
        with meanwhile(rig, "app1", add_source, f"rm {source}"), deploying(rig) as deploy:
            with apt_locked(rig, "app1") as holder:
                assert any(holder in line for line in deploy.lines()), "the deploy did not wait"
                rig.run("app1", f"touch -d '60 seconds ago' {lock}")
                wait_until(lambda: int(rig.run("app1", age)) <= RENEW_SECONDS, 3 * RENEW_SECONDS)
                assert deploy.process.poll() is None
            assert deploy.finish() == 0
        assert existing(rig, "app1", "/usr/bin/curl")

    @pytest.mark.parametrize("option", ["Nonsense yes", "AllowUsers nobody"])
    def test_baseline_is_refused_with_an_invalid_or_unloaded_option_of_sshd(self, rig, option):
        with meanwhile(rig, "app1", f"echo '{option}' >{SSHD_CONFIG}", f"rm {SSHD_CONFIG}"):
            assert_refused(rig.deploy("baseline=true"), SSHD_CONFIG)
        assert existing(rig, "app1", Paths.sshd_baseline) == []

    def test_second_deploy_of_the_baseline_changes_nothing(self, rig):
        converge(rig, "baseline=true")

    def test_app_may_take_longer_than_one_shutdown_phase(self, rig):
        seconds = SHUTDOWN_SECONDS + SPARE_SECONDS + 1
        with with_unit_options(rig, "app1", f"ExecStop=/bin/sleep {seconds}"):
            rig.run("app1", f"systemctl stop {APP}")
            assert unit_property(rig, "app1", ACTIVE_UNIT, "Result") == "success"

    def test_stopped_service_fails_the_verification(self, rig):
        assert status_rows(rig)["app1"]["state"] == "critical"
        verified = commands.verify(rig.topology, flags=["-k", "enabled"])
        assert_refused(verified, f"app1: {APP}.service")
        rig.run("app1", f"systemctl start {APP}")
        assert wait_until_ready(rig, "app1")

    def test_app_starts_by_itself_as_soon_as_its_dependency_is_there(self, rig):
        needs_file = "ExecStartPre=/usr/bin/test -e /run/needed"
        with with_unit_options(rig, "app1", needs_file, "RestartSec=50ms"):
            rig.run("app1", f"systemctl kill --signal=KILL {ACTIVE_UNIT}")
            wait_until(lambda: int(unit_property(rig, "app1", ACTIVE_UNIT, "NRestarts")) >= 12, 60)
            rig.run("app1", "touch /run/needed")
            assert wait_until_ready(rig, "app1")
        # The app would count as unhealthy for ten minutes because of these crashes.
        rig.run("app1", "journalctl --rotate && journalctl --quiet --vacuum-size=1")

    def test_redis_returns_with_its_sessions_after_a_power_cut_has_left_zeros(self, rig):
        file = f"$(ls {PATHS.redis_data_folder}/appendonlydir/*.incr.aof)"
        with rig.client() as visitor:
            visitor.post(rig.page, content="a note")
            rig.run("redis1", f"systemctl stop redis-server; head -c 4096 /dev/zero >>{file}")
            rig.container("redis1").restart()
            wait_until(lambda: visitor.get(rig.page).text == "a note", 60)
        assert PATHS.redis_damaged_file in problems(rig, "redis1")

    def test_replaced_java_is_named_in_the_status_and_the_plan(self, rig):
        # The light app's "Java".
        replace_program(rig, "app1", "/usr/bin/perl")
        assert "session-cluster patch" in problems(rig, "app1")
        assert "Java was replaced" in rig.deploy_well().output

    def test_rollback_works_without_its_java_and_keeps_todays_password(self, rig, tmp_path):
        def password(value):
            (tmp_path / "app.env").write_text(f"DB_PASSWORD={value}\n")
            return f"app_env_file={tmp_path / 'app.env'}"

        rig.run("app1", f"cp -p {JAVA} /opt/old-java")
        rig.deploy_well("java_command=/opt/old-java", password("earlier"))
        before = rig.releases()
        rig.deploy_well(releases.light(tmp_path / "next.jar"), password("later"))
        rig.run("app1", "rm /opt/old-java")
        output = rig.deploy_well(script="rollback.py").output
        assert "/opt/old-java" in output and "DB_PASSWORD" in output
        assert 'DB_PASSWORD="later"' in rig.run("app1", f"cat /etc/{APP}/{APP}.env")
        assert rig.releases() == before

    def test_firewall_leaves_redis_open_until_the_deploy_after_the_draining(self, rig):
        def redis_is_open():
            verified = rig.verify_well(FIREWALL, STICKY, only="firewall")
            return "Redis stays open" in verified.output

        rig.deploy_well(FIREWALL)
        with rig.client() as visitor:
            visitor.post(rig.page, content="a note")
        rig.deploy_well(FIREWALL, STICKY)
        assert redis_is_open()
        rig.stop_draining(FIREWALL, STICKY)
        assert redis_is_open()
        rig.deploy_well(FIREWALL, STICKY)
        assert not redis_is_open()

    def test_stopped_app_restarts_with_its_sessions(self, rig):
        before = rig.started()
        with rig.client() as visitor:
            visitor.post(rig.page, content="a note")
            rig.run("app1", f"kill -STOP {before['app1']}")
            wait_until(lambda: visitor.get(rig.page).text == "a note" and rig.started() != before)
            wait_until(lambda: visitor.get(rig.page).text == "a note", 30)
        assert "restarted" in problems(rig, "app1")

    def test_plan_names_an_app_that_gets_the_same_cookies(self, rig):
        other = ("app_name=other", "app_port=8090", "http_port=81", FIREWALL, STICKY)
        assert f"cookies with {APP}" in rig.deploy_well(*other, flags=["--dry"]).output


MONITORED = (f"metrics_folder={prometheus.FOLDER}",)
HOSTS = ["lb1", "app1", "app2", "redis1"]
FOUR_PACKAGES = f"{TOOLS}for each in a b c d; do build lab-$each 1; done; dpkg -i lab-*_1.deb\n"
ONE_FIX = f"{FOUR_PACKAGES}build lab-a 2; offer fixes Debian-Security lab-a_2.deb"
PROCESS = f"$(systemctl show -p MainPID --value {ACTIVE_UNIT})"
CRASH = (
    f"kill -KILL {PROCESS}; until [ {PROCESS} = 0 ]; do :; done;"
    f" while [ {PROCESS} = 0 ]; do sleep 0.2; done"
)
# The host, its fault, and the end of the fault.
OUTAGES = {
    "nginx hangs": ("lb1", "systemctl kill -s STOP nginx", "systemctl kill -s CONT nginx"),
    "nginx is stopped": ("lb1", "systemctl stop nginx", "systemctl start nginx"),
    "no route to the apps": (
        "lb1",
        "ip rule add pref 9 ipproto 6 dport 8080 unreachable;"
        " ip rule add pref 9 ipproto 6 dport 18080 unreachable",
        "ip rule del pref 9; ip rule del pref 9",
    ),
    "Redis is stopped": ("redis1", "systemctl stop redis-server", "systemctl start redis-server"),
    "Redis waits for a replica": (
        "redis1",
        f"{REDIS_CLI} config set min-replicas-to-write 1",
        f"{REDIS_CLI} config set min-replicas-to-write 0",
    ),
}


def patch(rig):
    return rig.deploy(*MONITORED, "patch_updates=security", script="patch.py")


def versions(rig, host):
    """Return the versions of the four packages, each with dpkg's letters for its state."""
    return rig.run(host, "dpkg-query -W -f '${Version}${db:Status-Abbrev}' 'lab-?'").strip()


def visit(rig, times):
    with rig.client() as client:
        for _ in range(times):
            client.post(rig.page, content="a note")


def wait_for_alerts(rig, are_firing):
    prometheus.write_metrics(rig, HOSTS)
    wait_until(lambda: bool(prometheus.firing(prometheus.dashboard(rig))) == are_firing, 60)


def wait_until_all_is_well(rig):
    # Enough good requests outweigh those that have failed in an earlier outage.
    visit(rig, 40)
    wait_for_alerts(rig, are_firing=False)


def assert_noticed(rig, host):
    assert status_rows(rig, *MONITORED)[host]["state"] != "ok"
    wait_for_alerts(rig, are_firing=True)


class TestTwoAppServers:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-outages", "bookworm", light=True).running() as rig:
            yield rig

    @pytest.fixture
    def own_packages(self, rig):
        """Let the hosts see only the packages of a step, and remove those at its end."""
        with without_debians_updates(rig):
            yield
        purge = "dpkg --purge --force-all lab-a lab-b lab-c lab-d"
        for host in rig.members("app"):
            rig.run(host, f"rm -f /run/reboot-required; {purge}")

    def test_report_shows_the_verification_of_the_first_deploy(self, rig, tmp_path):
        report = tmp_path / "report.xml"
        rig.deploy_well(*MONITORED)
        commands.verify(rig.topology, *MONITORED, flags=[f"--junitxml={report}"])
        written = commands.report(rig.topology, report)
        assert written.exit_code == 0, written.output
        page = report.with_suffix(".html").read_text(encoding="utf-8")
        assert ", 0 failed" in page and "spring:session:sessions:" in page

    def test_retired_server_can_join_again(self, rig, tmp_path):
        started = rig.started()
        smaller = inventory_with(tmp_path, "app = [each for each in app if each[0] != 'app2']")
        rig.deploy_well(*MONITORED, inventory=smaller)
        wait_until(lambda: retire(rig, "app2").exit_code == 0, 30)
        assert status_rows(rig, *MONITORED)["app2"]["release"] is None
        rig.deploy_well(*MONITORED)
        assert rig.started()["app1"] == started["app1"]
        assert {row["state"] for row in status_rows(rig, *MONITORED).values()} == {"ok"}

    @pytest.mark.in_place
    def test_deploy_completes_a_killed_password_rotation_unnoticed(self, rig, traffic):
        old, half_way = passwords(rig), "Check that the others respond: app1"
        with traffic:
            with deploying(rig, *MONITORED, script="rotate.py") as rotation:
                assert any(step.startswith(half_way) for step in rotation.operations())
                rotation.send(signal.SIGKILL)
            # One app server has the new password, the other one the old password.
            assert not refused(rig, old) and passwords(rig) != old
            assert "passwords" in rig.deploy_well(*MONITORED, flags=["--dry"]).output
            converge(rig, *MONITORED)
        assert traffic.totals.clean, str(traffic.totals)
        assert refused(rig, old)

    def test_dead_source_and_broken_apt_block_no_other_update(self, rig, own_packages):
        rig.run(
            "app1",
            f"""{FOUR_PACKAGES}
            build lab-a 2; build lab-b 2; build lab-c 2 'Breaks: lab-d'
            offer fixes Debian-Security lab-[ac]_2.deb; offer gone Debian-Security lab-b_2.deb
            apt-get update -qq; rm gone/*.deb
            echo 'deb http://127.0.0.1:9/ a main' >/etc/apt/sources.list.d/lab-dead.list
            """,
        )
        rig.run("app2", ONE_FIX)
        rig.run("redis1", "echo deb >/etc/apt/sources.list.d/lab-broken.list")
        assert_refused(patch(rig), "http://127.0.0.1:9/", "lab-b", "lab-c", "Malformed")
        assert versions(rig, "app1") == versions(rig, "app2") == "2ii 1ii 1ii 1ii"

    def test_failing_packages_block_only_the_reboot(self, rig, own_packages):
        rig.run(
            "app1",
            rf"""{FOUR_PACKAGES}
            printf '#!/bin/sh\necho ung\374ltig; exit 1\n' >fails; chmod +x fails
            mkdir -p lab-a_2/DEBIAN lab-b_2/DEBIAN
            cp fails lab-a_2/DEBIAN/preinst; cp fails lab-b_2/DEBIAN/postinst
            for each in a b c; do build lab-$each 2; done; build lab-d 2 'Pre-Depends: lab-c (>= 2)'
            offer fixes Debian-Security lab-*_2.deb; touch /run/reboot-required
            """,
        )
        rig.run("app2", ONE_FIX)
        assert_refused(patch(rig), "lab-a", "lab-b")
        assert existing(rig, "app1", "/run/reboot-required")
        assert versions(rig, "app1") == "1ii 2iF 2ii 2ii"
        assert versions(rig, "app2") == "2ii 1ii 1ii 1ii"

    def test_patch_restarts_the_sites_replaced_programs_and_names_others(self, rig, own_packages):
        def redis_and_other():
            units = ("redis-server", "lab-other")
            return [unit_property(rig, "redis1", unit, "MainPID") for unit in units]

        start_other = "cp /bin/sleep /opt/other; systemd-run -G -u lab-other /opt/other 600"
        with meanwhile(rig, "redis1", start_other, "systemctl stop lab-other"):
            apps, (redis, other) = rig.started(), redis_and_other()
            replace_program(rig, "redis1", "/usr/bin/redis-server")
            replace_program(rig, "redis1", "/opt/other")
            replace_program(rig, "app1", f"/proc/{apps['app1']}/exe")
            patched = patch(rig)
            new_redis, new_other = redis_and_other()
        assert patched.exit_code == 0 and "lab-other" in patched.output, patched.output
        assert new_redis != redis and new_other == other
        assert [host for host, pid in rig.started().items() if pid != apps[host]] == ["app1"]
        again = patch(rig)
        assert (again.exit_code, again.changed) == (0, {}), again.output

    def test_alert_for_a_site_that_is_down_tells_sites_apart_and_lasts(self, rig):
        prometheus.start_prometheus(rig, HOSTS)
        cases = shlex.quote((Path(__file__).parent.parent / "alerts.yml").read_text())
        rig.run("app1", f"printf %s {cases} >/tmp/alerts.yml; promtool test rules /tmp/alerts.yml")
        prometheus.write_metrics(rig, ["lb1"])
        assert 'site="lab"' in rig.run("lb1", f"cat {prometheus.FOLDER}/session*.prom")

    @pytest.mark.parametrize("outage", OUTAGES)
    def test_status_and_alerts_notice_an_outage(self, rig, outage):
        host, fault, end = OUTAGES[outage]
        wait_until_all_is_well(rig)
        with meanwhile(rig, host, fault, end):
            assert_noticed(rig, host)

    def test_failed_requests_are_noticed_although_each_host_is_ready(self, rig):
        cut_off_redis = "ip rule add pref 9 ipproto 6 dport 6379 unreachable"
        wait_until_all_is_well(rig)
        with meanwhile(rig, "app2", cut_off_redis, "ip rule del pref 9"):
            visit(rig, 20)
            assert_noticed(rig, "lb1")

    def test_app_that_keeps_crashing_is_noticed_by_the_verification_too(self, rig):
        wait_until_all_is_well(rig)
        rig.run("app2", f"{CRASH}; {CRASH}")
        assert_noticed(rig, "app2")
        verified = commands.verify(rig.topology, *MONITORED, flags=["-k", "healthy and app2"])
        assert_refused(verified, "app2: ", "crashed")
