"""Three sites whose Redis is not the usual one, or changes a lot. Each class has its own lab."""

from functools import partial

import pytest

from lab.topology import Topology
from roles.redis.access import SYSTEM_CAS
from session_cluster.shared.cluster.paths import Paths
from tests.lab import external_redis, redis_faults
from tests.lab.following import refusal_of, retire
from tests.lab.inventories import with_hosts, with_one_redis_host
from tests.lab.redis_hosts import RedisHosts
from tests.lab.rig import APP, REDIS_ADMIN, Rig, wait_until
from tests.lab.watched import Watched, visitor_with_session, watched_at

pytestmark = pytest.mark.sweep
TLS = "redis_tls=true"
CACHE = 'redis_key_prefixes=["prices::"]'
SESSIONS = 3000
# A single command creates them all, so that they have the same age. They expire in half an hour.
MAKE_SESSIONS = f"""{REDIS_ADMIN} eval "for i = 1, {SESSIONS} do
    redis.call('set', 'spring:session:sessions:made-' .. i, string.rep('s', 1000), 'EX', 1800)
end" 0"""
# Writes 180 MB as fast as possible, in entries of 1 KB without expiry.
FILL_CACHE = f"""
value=$(head -c 1000 /dev/zero | tr '\\0' x)
awk -v value="$value" 'BEGIN {{ for (i = 0; i < 180000; i++) {{
    key = "prices::" i
    printf "*3\\r\\n$3\\r\\nSET\\r\\n$%d\\r\\n%s\\r\\n$1000\\r\\n%s\\r\\n", length(key), key, value
}} }}' | {REDIS_ADMIN} --pipe 2>&1 | tail -n 1
"""


def redis_process(rig, host):
    return rig.run(host, "systemctl show -p MainPID --value redis-server")


@pytest.mark.holds_requests
class TestThreeHostsWithTlsBecomeOne:
    """A Spring site renews Redis's passwords and certificates, and then shrinks to redis2.

    It disables TLS there, changes Redis's settings, fills a cache, and enables TLS again.
    """

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        counts = {"lb": 1, "app": 1, "redis": 3}
        with Rig(Topology("sweep-redis-changes", "bookworm", counts)).running() as rig:
            yield rig

    @pytest.fixture
    def site(self, target, seen):
        return Watched(target, seen, "changes to Redis")

    @pytest.fixture
    def only_redis2(self, tmp_path):
        return with_one_redis_host(tmp_path, "redis2")

    @pytest.fixture
    def deploy_to_one(self, rig, only_redis2):
        return partial(rig.deploy_well, CACHE, inventory=only_redis2)

    def test_site_is_deployed_with_tls(self, rig):
        rig.deploy_well(CACHE, TLS)
        RedisHosts(rig).well()

    def test_new_passwords_and_a_new_certificate_go_unnoticed(self, rig, site):
        redis = RedisHosts(rig)
        primary = redis.leading()
        with site.unnoticed("new passwords"):
            rig.deploy_well(CACHE, TLS, script="rotate.py")
        redis.well()
        redis.age_certificate(primary)
        old_end = redis.certificate_end(primary)
        with site.unnoticed("a new certificate on one of three hosts"):
            rig.run(primary, f"systemctl start {Paths.redis_renewal}")
            redis.well()
        assert old_end != redis.certificate_end(primary) == redis.certificate_end(primary, 26379)
        assert redis.leading() == primary
        assert rig.deploy_well(CACHE, TLS).changed == {}

    def test_refusal_to_disable_tls_leads_to_a_single_host(self, rig, site, deploy_to_one):
        assert "redis2" in RedisHosts(rig).replicas()
        advice = refusal_of(rig, CACHE)
        with site.unnoticed("three hosts become one, a former replica"):
            deploy_to_one(TLS)
        retire(rig, advice, "redis1", "redis3")
        assert deploy_to_one(TLS).changed == {}
        assert rig.run("redis2", "systemctl is-enabled redis-sentinel || true") == "disabled\n"
        assert f"{APP}-redis" not in rig.run("app1", "ls /etc/systemd/system")

    def test_single_host_renews_its_certificate_unnoticed(self, rig, site, only_redis2):
        redis = RedisHosts(rig)
        redis.age_certificate("redis2")
        old_end = redis.certificate_end("redis2")
        with site.unnoticed("a new certificate on the only host"):
            rig.run("redis2", f"systemctl start {Paths.redis_renewal}")
        assert redis.certificate_end("redis2") != old_end
        # The app must reconnect, and support the cipher that is fast in a newly started JVM.
        redis.ask("redis2", "config set tls-ciphersuites TLS_CHACHA20_POLY1305_SHA256")
        redis.ask("redis2", "client kill type normal")
        rig.verify_well(CACHE, TLS, inventory=only_redis2, only="redis_tls or sessions")

    def test_tls_is_disabled_unnoticed_without_a_restart(self, rig, site, deploy_to_one):
        process = redis_process(rig, "redis2")
        with site.unnoticed("TLS is disabled"):
            deploy_to_one()
        assert ":6380 " not in rig.run("redis2", "ss -Hltn")
        assert redis_process(rig, "redis2") == process

    def test_redis_starts_although_its_file_has_outdated_tls_settings(self, rig):
        # Sentinel makes Redis write its settings to this file, and nothing removes them later.
        outdated = r"tls-port 6380\ntls-replication yes\ntls-cert-file /gone\ntls-key-file /gone\n"
        rig.run("redis2", f"printf '{outdated}' >>/etc/redis/redis.conf")
        rig.run("redis2", "systemctl restart redis-server")
        wait_until(lambda: rig.run("redis2", f"{REDIS_ADMIN} ping") == "PONG\n", 30)

    def test_deploy_announces_a_restart_of_redis_and_keeps_sessions(self, rig, site, deploy_to_one):
        other_log = "/var/log/redis/other.log"
        edit = f"sed -i 's|^logfile .*|logfile {other_log}|' {Paths.redis_settings}"
        rig.run("redis2", f"{edit} && systemctl restart redis-server")
        process = redis_process(rig, "redis2")
        assert other_log in deploy_to_one(flags=["--dry"]).output
        assert redis_process(rig, "redis2") == process
        with visitor_with_session(site.target) as visitor:
            deploy_to_one()
            visitor.look()
        assert redis_process(rig, "redis2") != process

    def test_growing_cache_evicts_no_sessions(self, rig):
        rig.run("redis2", f"{REDIS_ADMIN} flushall && {REDIS_ADMIN} config set maxmemory 60mb")
        rig.run("redis2", MAKE_SESSIONS)
        assert "180000" in rig.run("redis2", FILL_CACHE)
        kept = rig.run("redis2", f"{REDIS_ADMIN} --scan --pattern 'spring:session:sessions:made-*'")
        assert len(kept.split()) == SESSIONS
        assert rig.run("redis2", f"{REDIS_ADMIN} set spring:session:sessions:new s ex 9") == "OK\n"

    def test_memory_limit_is_raised_without_a_restart(self, rig, deploy_to_one):
        process = redis_process(rig, "redis2")
        deploy_to_one("redis_memory_percent=50")
        memory_mb = int(rig.run("redis2", "grep MemTotal /proc/meminfo").split()[1]) // 1024
        limit = int(rig.run("redis2", f"{REDIS_ADMIN} config get maxmemory").split()[1])
        assert limit == memory_mb * 50 // 100 * 2**20
        assert redis_process(rig, "redis2") == process

    def test_tls_is_enabled_unnoticed_without_a_restart(self, rig, site, deploy_to_one):
        process = redis_process(rig, "redis2")
        with site.unnoticed("TLS is enabled"):
            deploy_to_one(TLS)
        listening = rig.run("redis2", "ss -Hltn")
        assert ":6380 " in listening and ":6379 " not in listening
        assert redis_process(rig, "redis2") == process
        assert deploy_to_one(TLS).changed == {}


class TestExternalRedis:
    """A Spring site uses somebody else's Redis: no SSH access, and its own user and certificate."""

    PASSWORD = "S/e+c=r&t-of-the-provider"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-external-redis", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture
    def settings(self, rig):
        place = (f"redis_address={rig.address('redis1')}", f"redis_port={external_redis.PORT}")
        return (*place, TLS, f"redis_user={external_redis.USER}", "redis_password_from=PROVIDERS")

    @pytest.fixture
    def inventory(self, tmp_path):
        return with_hosts(tmp_path, "lb1", "app1")

    def test_deploy_is_refused_without_the_password(self, rig, settings, inventory):
        refused = rig.deploy(*settings, inventory=inventory)
        assert refused.exit_code == 1 and "PROVIDERS" in refused.output, refused.output

    def test_site_keeps_its_sessions_there(self, rig, settings, inventory, monkeypatch):
        external_redis.start(rig, "redis1", self.PASSWORD, trusted_by="app1")
        monkeypatch.setenv("PROVIDERS", self.PASSWORD)
        deployed = rig.deploy_well(*settings, inventory=inventory)
        verified = rig.verify_well(*settings, inventory=inventory, only="sessions or healthy")
        assert self.PASSWORD not in deployed.output + verified.output
        assert rig.deploy_well(*settings, inventory=inventory).changed == {}

    def test_health_checks_and_verification_have_left_no_keys(self, rig):
        login = f"REDISCLI_AUTH='{self.PASSWORD}' redis-cli --user {external_redis.USER}"
        place = f"-h {rig.address('redis1')} -p {external_redis.PORT} --tls --cacert {SYSTEM_CAS}"
        assert rig.run("app1", f"{login} {place} dbsize") == "0\n"


class TestMoveToNewerDebian:
    """A site replaces its hosts of Debian 12 by hosts of Debian 13, as docs/hosts.md says.

    Its Redis and Sentinel use other ports than usual.
    """

    OLD_REDIS = ("redis1", "redis2", "redis3")
    NEW = ("lb2", "app2", "redis4", "redis5", "redis6")
    PORTS = ("redis_port=6390", "sentinel_port=26390")

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        counts, newer = {"lb": 2, "app": 2, "redis": 6}, frozenset(cls.NEW)
        topology = Topology("sweep-newer-debian", "bookworm", counts, light=True, newer=newer)
        with Rig(topology).running() as rig:
            yield rig

    @pytest.fixture
    def redis(self, rig):
        return RedisHosts(rig, port=6390, sentinel_port=26390)

    @pytest.fixture
    def site(self, rig, seen, tmp_path_factory):
        """Provide the site as visitors know it, at the old load balancer."""
        old = with_hosts(tmp_path_factory.mktemp("old"), "lb1", "app1", *self.OLD_REDIS)
        with watched_at("a newer Debian", rig, seen, *self.PORTS, inventory=old) as site:
            yield site

    @pytest.fixture
    def deploy_to(self, rig, tmp_path):
        return lambda *hosts: rig.deploy_well(*self.PORTS, inventory=with_hosts(tmp_path, *hosts))

    def test_site_is_deployed_on_debian_12(self, deploy_to):
        deploy_to("lb1", "app1", *self.OLD_REDIS)

    def test_deploy_refuses_to_replace_the_primary_first(self, rig, tmp_path):
        inventory = with_hosts(tmp_path, "lb1", "app1", "redis2", "redis3", "redis4")
        refused = rig.deploy(*self.PORTS, inventory=inventory)
        assert refused.exit_code == 1 and "docs/hosts.md" in refused.output, refused.output

    def test_new_hosts_join_and_the_old_app_server_leaves_unnoticed(self, site, deploy_to):
        with site.unnoticed("new hosts join"):
            deploy_to("lb1", "lb2", "app1", "app2", *self.OLD_REDIS)
            deploy_to("lb1", *self.NEW, *self.OLD_REDIS)

    def test_only_a_host_with_the_older_redis_replaces_the_primary(self, rig, site, redis):
        redis.well()
        first = redis.leading()
        with visitor_with_session(site.target) as visitor:
            # A killed Redis is back within seconds, and may stay the primary.
            redis_faults.freeze(rig, first)
            wait_until(lambda: redis.leading() != first, 90)
            redis.well()
            visitor.look()
        assert {first, redis.leading()} < set(self.OLD_REDIS)

    def test_old_redis_hosts_leave_and_sessions_stay(self, rig, site, redis, deploy_to):
        primary = redis.leading()
        staying = [*(host for host in self.OLD_REDIS if host != primary), primary]
        with visitor_with_session(site.target) as visitor:
            while staying:
                leaving = staying.pop(0)
                rig.run(leaving, "systemctl disable --now redis-server")
                rig.run(leaving, "systemctl disable --now redis-sentinel")
                deploy_to("lb1", *self.NEW, *staying)
                visitor.look()
        assert "sentinels=3" in redis.ask_sentinel("redis4", "info sentinel")

    def test_old_load_balancer_leaves_and_the_site_is_verified(self, rig, deploy_to, tmp_path):
        deploy_to(*self.NEW)
        rig.verify_well(*self.PORTS, inventory=with_hosts(tmp_path, *self.NEW))
