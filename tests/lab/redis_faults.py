"""Cause failures of Redis hosts, and end them."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from tests.lab.redis_hosts import RedisHosts
from tests.lab.rig import Rig

Fault = Callable[[Rig, str], None]
SMALL_DISK = "/srv/small"
FOLDERS = ("/var/lib/redis", "/var/log/redis", "/etc/redis")
REDIS_PROCESS = "$(cat /run/redis/redis-server.pid)"


def kill(rig: Rig, host: str) -> None:
    rig.run(host, f"kill -KILL {REDIS_PROCESS}")


def freeze(rig: Rig, host: str) -> None:
    rig.run(host, f"kill -STOP {REDIS_PROCESS}")


def cut_power(rig: Rig, host: str) -> None:
    rig.container(host).kill()


def give_power(rig: Rig, host: str) -> None:
    rig.container(host).start()


def cut_off(rig: Rig, host: str) -> None:
    """Disconnect a host from the other Redis hosts, but not from the app servers."""
    for other in set(rig.members("redis")) - {host}:
        rig.run(host, f"ip route add unreachable {rig.address(other)}/32")


def let_back(rig: Rig, host: str) -> None:
    for other in set(rig.members("redis")) - {host}:
        rig.run(host, f"ip route del unreachable {rig.address(other)}/32")


def delay_next_election(rig: Rig, port: int) -> None:
    """Stop the other Sentinels when the primary dies, until systemd would have restarted it."""
    redis = RedisHosts(rig)
    stall = (
        f"while (: </dev/tcp/{rig.address(redis.leading())}/{port}); do sleep 0.2; done; "
        "systemctl stop redis-sentinel; sleep 7; systemctl start redis-sentinel"
    )
    for host in redis.replicas():
        rig.run(host, f"systemd-run --quiet bash -c '{stall}'")


def on_all_hosts(rig: Rig, fault: Fault) -> None:
    hosts = rig.members("redis")
    with ThreadPoolExecutor(len(hosts)) as pool:
        list(pool.map(partial(fault, rig), hosts))


def fill_disk(rig: Rig, host: str) -> None:
    rig.run(host, f"cat /dev/zero >{SMALL_DISK}/full 2>/dev/null || true")


def make_room(rig: Rig, host: str) -> None:
    rig.run(host, f"rm {SMALL_DISK}/full")


def move_to_small_disks(rig: Rig) -> None:
    """Put the folders of Redis and Sentinel on a small disk of each host, which tests can fill.

    Without it, the hosts of a lab write to this machine's disk.
    """
    for host in rig.members("redis"):
        script = f"mkdir -p {SMALL_DISK} && mount -t tmpfs -o size=400m none {SMALL_DISK}"
        for number, folder in enumerate(FOLDERS):
            target = f"{SMALL_DISK}/{number}"
            script += f" && cp -a {folder} {target} && mount --bind {target} {folder}"
        _without_redis(rig, host, script)


def _without_redis(rig: Rig, host: str, script: str) -> None:
    RedisHosts(rig).well()
    rig.run(
        host, f"systemctl stop redis-server && systemctl stop redis-sentinel && {{ {script}; }}"
    )
    rig.run(host, "systemctl start redis-sentinel redis-server")
    RedisHosts(rig).well()
