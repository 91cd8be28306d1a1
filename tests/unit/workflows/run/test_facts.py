"""Parsing the output of facts.sh."""

import pytest

from roles.agent.redis.facts import RedisUser
from roles.lb.facts import FoundServer
from roles.system.facts import Listener, Neighbour
from tests.unit.doubles.examples import host_facts

OUTPUT = """\
system debian
system_version 12
init systemd
user root
processors 4
memory_mb 1987
open_files_limit 524288
ipv6 yes
free_mb /opt 9001
free_mb /var 9002
free_mb /etc 9003
listener 80 nginx.service nginx
listener 8080 image-studio.service java -jar x
neighbour shop app_port 9090
neighbour shop http_port 81
lock {"id": "a b"}
lock_age 7
redis r1
redis_answers yes
redis_files r2
redis_listens 6380
redis_memory_mb 1187
redis_users default *
redis_users shop shop:* cache:*
sessions_in_redis 34
lb_installed b1
balancing ip_hash
upstream 192.0.2.11:8080 down
upstream 192.0.2.12:8081 up
upstream [2001:db8::1]:8080 down
nginx active
site_enabled yes
maintenance yes
lb_loaded b2
nginx_version 1.22.1
worker_connections 768
worker_rlimit_nofile 
redis r1
"""


def test_complete_facts_are_parsed() -> None:
    found = host_facts(OUTPUT.splitlines())
    assert (found.system, found.system_version, found.init) == ("debian", "12", "systemd")
    assert (found.user, found.processors, found.memory_mb) == ("root", 4, 1987)
    assert found.open_files_limit == 524288
    assert found.free_mb == {"/opt": 9001, "/var": 9002, "/etc": 9003}
    assert found.listeners == (
        Listener(80, "nginx.service", "nginx"),
        Listener(8080, "image-studio.service", "java -jar x"),
    )
    assert found.neighbours == (
        Neighbour("shop", "app_port", 9090),
        Neighbour("shop", "http_port", 81),
    )
    assert found.sessions_in_redis == 34
    assert (found.lock, found.lock_age) == ('{"id": "a b"}', 7)
    assert (found.redis, found.redis_files) == ("r1", "r2")
    assert found.redis_listens == 6380
    assert found.redis_users == (
        RedisUser("default", ("",)),
        RedisUser("shop", ("shop:", "cache:")),
    )
    assert found.redis_memory_mb == 1187
    assert found.maintenance and found.ipv6 and found.redis_answers
    assert found.nginx_active and found.site_enabled
    assert (found.lb_installed, found.lb_loaded, found.balancing) == ("b1", "b2", "ip_hash")
    assert found.upstream == (
        FoundServer("192.0.2.11:8080", down=True),
        FoundServer("192.0.2.12:8081", down=False),
        FoundServer("[2001:db8::1]:8080", down=True),
    )
    assert {each.address for each in found.upstream if each.down} == {
        "192.0.2.11:8080",
        "[2001:db8::1]:8080",
    }
    assert found.sends_to == {"192.0.2.12:8081"}
    assert found.redis == "r1" and found.nginx_version == "1.22.1"
    assert (found.worker_connections, found.worker_rlimit_nofile) == (768, None)


def test_empty_facts_have_default_values() -> None:
    found = host_facts([])
    assert (found.system, found.init, found.user, found.memory_mb) == ("unknown",) * 3 + (0,)
    assert not (found.free_mb or found.listeners or found.installed or found.upstream)
    assert not found.profile and found.release is found.fingerprint is found.lb_installed is None
    assert (found.nginx_version, found.worker_connections, found.processors) == (None, None, 1)
    assert found.port is found.sessions_in_memory is found.sessions_in_redis is None
    assert found.previous is found.lock is found.redis is found.redis_files is None
    assert found.history == found.rolled_back == () and found.lock_age == 0
    assert not found.active and not found.nginx_active
    assert found.revision is None and not found.session_store_of and found.revisions == ()
    assert not found.moved and not found.answers
    assert not found.ready and not found.maintenance and not found.ipv6
    assert not found.redis_answers and not found.neighbours and not found.redis_users


@pytest.mark.parametrize("line", ["nginx_version ", "nginx_version"])
def test_key_without_value_is_ignored(line: str) -> None:
    found = host_facts([line])
    assert found.nginx_version is None


@pytest.mark.parametrize("state", ["inactive", "failed", "activating", "deactivating", "unknown"])
def test_service_is_active_only_in_state_active(state: str) -> None:
    found = host_facts([f"nginx {state}"])
    assert not found.nginx_active


@pytest.mark.parametrize(
    ("status", "answers", "ready"),
    [
        ("200", True, True),
        ("401", True, False),
        ("404", True, False),
        ("503", False, False),
        ("000", False, False),
        ("", False, False),
    ],
)
def test_server_answers_unless_it_reports_server_error(
    status: str, answers: bool, ready: bool
) -> None:
    found = host_facts(["active yes", f"answered {status}"])
    assert (found.answers, found.ready) == (answers, ready)
    assert not host_facts([f"answered {status}"]).answers


@pytest.mark.parametrize("replacement", ["nginx failed", "site_enabled"])
def test_lb_that_does_not_run_site_sends_no_requests(replacement: str) -> None:
    lines = ["nginx active", "site_enabled yes", "upstream 192.0.2.11:8080 up"]
    assert host_facts(lines).sends_to == {"192.0.2.11:8080"}
    key = replacement.split()[0]
    changed = [replacement if line.startswith(key) else line for line in lines]
    assert host_facts(changed).sends_to == frozenset()
