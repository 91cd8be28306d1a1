"""Sites in unusual surroundings, each with its own lab.

One VM is reached in every way that `ssh` offers. A cluster lives behind a bastion, loses IPv6, and
shares its hosts with a second app. Another cluster has nothing but IPv6.
"""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from zipfile import ZipFile

import pytest

from lab import commands
from lab.commands import BIN
from lab.network import machine_has_ipv6
from lab.topology import Topology
from roles.system.preflight import MIN_SSH_SESSIONS
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.run.gathering import OPENS_IPV6_SOCKET
from tests.lab.operating import (
    assert_refused,
    inventory_with,
    status_rows,
    with_sshd_option,
)
from tests.lab.rig import ACTIVE_UNIT, APP, JAR_BOOT3, JAVA_OPTS, STICKY, Rig
from tests.lab.ssh_setups import (
    OTHER_SETUPS,
    PLAIN,
    THROUGH_PROXIES,
    accept_certificates_and_passwords,
    at_a_terminal,
    write_site,
)

pytestmark = pytest.mark.sweep
KIT = BIN / "session-cluster"


class TestWhereverSshWorks:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig(Topology("sweep-ssh", "bookworm", {"app": 1}, light=True)).running() as rig:
            accept_certificates_and_passwords(rig)
            yield rig

    @pytest.fixture(autouse=True)
    def _own_folder_and_agent(self, tmp_path, monkeypatch):
        monkeypatch.chdir(tmp_path)
        monkeypatch.setenv("SSH_AUTH_SOCK", str(tmp_path / "agent"))
        with subprocess.Popen(["ssh-agent", "-Da", "agent"], stdout=subprocess.PIPE) as agent:
            assert agent.stdout.readline()
            yield
            agent.terminate()

    def test_deploy_swap_and_rollback_work_with_the_fewest_sessions_allowed(self, rig):
        write_site(rig, PLAIN)
        with with_sshd_option(rig, "app1", f"MaxSessions {MIN_SSH_SESSIONS}"):
            at_a_terminal(KIT, "deploy", "-y", "site.py")
            at_a_terminal(KIT, "deploy", "-y", "site.py", f"--data={STICKY}")
            at_a_terminal(KIT, "rollback", "-y", "site.py")
            at_a_terminal(KIT, "verify", "site.py", "-k", "sessions")

    @pytest.mark.parametrize("setup", THROUGH_PROXIES.values(), ids=THROUGH_PROXIES)
    def test_large_release_is_deployed_and_verified(self, rig, setup):
        write_site(rig, setup)
        with ZipFile("shop.jar", "a") as jar:
            jar.writestr("library.bin", os.urandom(20_000_000))
        _, prompts = at_a_terminal(KIT, "deploy", "-y", "site.py")
        assert prompts == setup.prompts
        assert rig.run("app1", "find /opt/shop/current/ -size +19M")
        _, prompts = at_a_terminal(KIT, "verify", "site.py", "-k", "sessions")
        assert prompts == setup.prompts

    @pytest.mark.parametrize("setup", OTHER_SETUPS.values(), ids=OTHER_SETUPS)
    def test_status_and_verification_reach_the_host(self, rig, setup):
        write_site(rig, setup)
        # The status connects like a deploy; the verification has connections of its own.
        for command in (["status", "site.py"], ["verify", "site.py", "-k", "sessions"]):
            _, prompts = at_a_terminal(KIT, *command)
            assert prompts == setup.prompts

    def test_verification_names_the_setting_for_sudos_password(self, rig):
        write_site(rig, PLAIN)
        rig.run("app1", "sed -i s/NOPASSWD/PASSWD/ /etc/sudoers.d/admin")
        output, _ = at_a_terminal(KIT, "verify", "site.py", exit_code=1)
        assert "sudo_password_from" in output and len(output.splitlines()) < 10


BEHIND_BASTION = ("app1", "app2", "redis1")
SECOND = ("app_name=second", "app_port=9090", "http_port=8090", "session_namespace=second")
FIRST = (f"{JAVA_OPTS} -Danother=option",)
# Makes services fail as on a kernel without IPv6; processes started by sshd inherit the filter.
DISABLE_IPV6 = """mkdir -p /etc/systemd/system/service.d && cd /etc/systemd/system/service.d
printf '[Service]\\nRestrictAddressFamilies=~AF_INET6\\n' >no-ipv6.conf
systemctl daemon-reload && systemctl restart ssh"""


def first_app(rig):
    """Return the first app's processes, files and Redis rights on each host."""
    process = "systemctl show -p MainPID -p ExecMainStartTimestamp"
    files = f"/etc/{APP}/* /etc/systemd/system/{APP}.service /opt/{APP}/current/SHA256SUMS"
    nginx_files = f"/etc/nginx/sites-available/{APP} {Paths(APP).upstream_file}"
    rights = f"cat /etc/redis/{APP}.password && grep '^user {APP} ' {Paths.redis_users}"
    scripts = {
        "lb1": f"{process} nginx && sha256sum {nginx_files}",
        "app1": f"{process} {ACTIVE_UNIT} && sha256sum {files}",
        "app2": f"{process} {ACTIVE_UNIT} && sha256sum {files}",
        "redis1": f"{process} redis-server && {rights}",
    }
    return {host: rig.run(host, script) for host, script in scripts.items()}


class TestSharedHostsBehindABastion:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-bastion", "bookworm", light=True).running() as rig:
            yield rig

    @pytest.fixture
    def through_bastion(self, rig, tmp_path):
        """Let the other hosts accept only logins from lb1; provide an inventory that goes there."""
        bastion, state, config = rig.address("lb1"), rig.topology.state, tmp_path / "config"
        config.write_text(
            f"Host {bastion}\n"
            "    User admin\n"
            f"    IdentityFile {state}/id_ed25519\n"
            f"    UserKnownHostsFile {state}/known_hosts\n"
            "    StrictHostKeyChecking yes\n"
            f"Host {' '.join(map(rig.address, BEHIND_BASTION))}\n"
            f"    ProxyJump {bastion}\n"
        )
        with ExitStack() as stack:
            for host in BEHIND_BASTION:
                stack.enter_context(with_sshd_option(rig, host, f"AllowUsers admin@{bastion}"))
            use_config = f"for _, data in lb + app + redis: data['ssh_config_file'] = '{config}'"
            yield inventory_with(tmp_path, use_config)

    def test_sshd_with_too_few_sessions_is_refused(self, rig):
        with with_sshd_option(rig, "app1", "MaxSessions 2"):
            assert_refused(rig.deploy(), "app1", "MaxSessions")

    def test_bastion_that_refuses_the_login_is_named(self, rig, through_bastion):
        refusal = f"admin@{rig.address('lb1')}: Permission denied"
        with with_sshd_option(rig, "lb1", "AllowUsers nobody"):
            assert_refused(rig.deploy(inventory=through_bastion), "app1", refusal)
            assert_refused(commands.verify(rig.topology, inventory=through_bastion), "app1")

    def test_all_commands_work_only_through_the_bastion(self, rig, through_bastion):
        keys = commands.host_keys(rig.topology, through_bastion)
        assert keys.exit_code == 0 and keys.output.count("SHA256:") == 4, keys.output
        assert_refused(rig.deploy(), "app1")
        rig.deploy_well(inventory=through_bastion)
        running = rig.releases()["app1"]
        rig.deploy_well(f"release={running}", inventory=through_bastion, script="rollback.py")
        assert running in rig.status(inventory=through_bastion).output
        rig.deploy_well(inventory=through_bastion, script="unlock.py")
        rig.verify_well(inventory=through_bastion, only="sessions")

    @pytest.mark.in_place
    def test_deploy_and_verification_work_after_the_hosts_have_lost_ipv6(self, rig, request):
        for host in rig.topology.hosts:
            rig.run(host.name, DISABLE_IPV6)
        target = request.getfixturevalue("target")
        for member in target.cluster.members:
            assert not target.host(member).run(OPENS_IPV6_SOCKET).succeeded
        rig.run("redis1", "systemctl restart redis-server")
        restarts_app = "app_java_opts=-Dnothing=else"
        rig.deploy_well(restarts_app)
        rig.run("lb1", "systemctl restart nginx")
        assert rig.deploy_well(restarts_app).changed == {}
        rig.verify_well()

    @pytest.mark.in_place
    def test_second_app_arrives_while_the_first_one_rolls(self, rig, traffic):
        alone = first_app(rig)
        with traffic, ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda app: rig.deploy_well(*app), (FIRST, SECOND)))
        assert traffic.totals.clean, str(traffic.totals)
        changed = [host for host, now in first_app(rig).items() if now != alone[host]]
        assert changed == ["app1", "app2"]

    @pytest.mark.in_place
    def test_second_app_fails_swaps_and_rolls_back_without_touching_the_first(self, rig, traffic):
        before = first_app(rig)
        with traffic:
            assert_refused(rig.deploy(*SECOND, "app_java_opts=-XX:NoSuchOption"), "NoSuchOption")
            rig.deploy_well(*SECOND, STICKY)
            rig.deploy_well(*SECOND, script="rollback.py")
            rig.verify_well(*SECOND, only="sessions or healthy")
        assert traffic.totals.clean, str(traffic.totals)
        assert first_app(rig) == before
        for app in (FIRST, SECOND):
            assert rig.deploy_well(*app).changed == {}

    def test_second_app_can_neither_move_redis_nor_read_the_others_sessions(self, rig):
        assert_refused(rig.deploy(*SECOND, "redis_port=6390"), ":6379", ":6390")
        as_second = "REDISCLI_AUTH=$(cat /etc/redis/second.password) redis-cli --user second"
        assert "NOPERM" in rig.run("redis1", f"{as_second} hgetall spring:session:sessions:x 2>&1")


@pytest.mark.skipif(not machine_has_ipv6(), reason="this machine's kernel has no IPv6")
class TestOnlyIpv6:
    SPRING = f"app_jar={JAR_BOOT3}"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-ipv6", "bookworm", servers=1, family="ipv6").running() as rig:
            yield rig

    def test_spring_keeps_its_sessions_in_redis(self, rig):
        rig.deploy_well(self.SPRING)
        # Packages are downloaded by IPv4. From here on, the hosts have only IPv6.
        for host in rig.topology.hosts:
            rig.run(host.name, "ip -4 address flush dev eth0 scope global")
        rig.verify_well()

    def test_swap_to_sticky_fails_no_request(self, rig, traffic):
        with traffic:
            rig.deploy_well(self.SPRING, STICKY)
        totals = traffic.totals
        assert (totals.failed, totals.wrong) == (0, 0), str(totals)
        assert totals.most_interruptions <= 2, str(totals)
        rig.verify_well(STICKY, only="sessions or ports")
        assert status_rows(rig, STICKY)["app1"]["health"] == "ready"
        assert rig.deploy_well(self.SPRING, STICKY).changed == {}
