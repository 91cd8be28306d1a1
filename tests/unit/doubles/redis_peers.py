"""Three fake Redis hosts with Sentinel, for scripts on the first one; redis-cli is fake."""

import os
import subprocess
from pathlib import Path

from roles.redis.files import render_redis
from roles.redis.paths import RedisPaths
from roles.redis.sentinel_files import render_sentinel
from tests.unit.doubles.redis_group import HOSTS, REDIS1, redis_group

# Files in the folder $PLAY control it: `leading` has the primary's address, `ping` Redis's reply to
# PING, `silent` the Sentinels that don't respond, `late` those that report the first host once more
# after a failover, `away` the hosts that are down for this host's Sentinel, `stopped` those without
# a running Redis. Commands that change something are added to `told`.
REDIS_CLI = """#!/bin/sh
cd "$PLAY"
host=127.0.0.1
while :; do
    case "$1" in
    -h) host=$2 ;;
    -p) port=$2 ;;
    --user) ;;
    *) break ;;
    esac
    shift 2
done
flags() {
    down=$(grep -qx "$1" away && echo ,s_down)
    printf 'ip\\n%s\\nflags\\n%s\\n' "$1" "$2$down"
}
if [ "$port" = 26379 ] && grep -qx "$host" silent; then exit 1; fi
[ "$host" != 127.0.0.1 ] || host=192.0.2.21
case "$port $*" in
*"get-master-addr-by-name "*)
    if [ "$(cat leading)" != 192.0.2.21 ] && grep -qx "$host" late; then
        sed -i "/^$host$/d" late && echo 192.0.2.21
    else
        cat leading
    fi
    ;;
*" ckquorum "*) cat quorum ;;
*"sentinel master "*) flags "$(cat leading)" master ;;
*"sentinel replicas "*)
    for each in $(grep -vx "$(cat leading)" hosts); do
        flags "$each" slave
        printf 'master-link-status\\nok\\nslave-priority\\n100\\n'
    done
    ;;
*"sentinel failover "*) echo "$host failover" >>told && echo 192.0.2.22 >leading && echo OK ;;
*" acl users") printf 'default\\nredis-sentinel\\nsite\\n' ;;
*" role")
    ! grep -qx "$host" stopped || exit 1
    [ "$host" != "$(cat leading)" ] && echo slave || echo master
    ;;
*" info replication")
    echo master_repl_offset:7
    echo slave_repl_offset:7
    echo slave0:ip=192.0.2.22,port=6379,state=online
    ;;
*" ping") cat ping ;;
"6379 client pause"* | "6379 client unpause" | "6379 slaveof"*) echo "$host $*" >>told ;;
"6379 config get "*) printf '%s\\n1\\n' "$3" ;;
"6379 config "*) echo "$host $*" >>told ;;
*) sed "s/^/$host /" >>told ;;
esac
"""


class RedisPeers:
    """The first host's files, and those that control the fake redis-cli."""

    def __init__(self, folder: Path) -> None:
        """Create healthy hosts, of which the first is the primary."""
        self.folder = folder
        known = [
            f"sentinel known-sentinel {RedisPaths.redis_group} {host} 26379 1d"
            for host in HOSTS[1:]
        ]
        group = redis_group(3)
        self.write("session-cluster.conf", render_redis(group, REDIS1, 600))
        seed = render_sentinel(group, REDIS1, HOSTS[0])
        secret = f"sentinel auth-pass {RedisPaths.redis_group} 5e55ion"
        self.write("sentinel.conf", seed, secret, *known)
        self.write("redis-cli", REDIS_CLI)
        (folder / "redis-cli").chmod(0o755)
        self.write("hosts", *HOSTS)
        self.write("leading", HOSTS[0])
        self.write("ping", "PONG")
        self.write("quorum", "OK 3 usable Sentinels.")
        for name in ("silent", "late", "away", "stopped", "told"):
            self.write(name)

    def write(self, name: str, *lines: str) -> None:
        """Replace the lines of one of the files."""
        (self.folder / name).write_text("".join(f"{line}\n" for line in lines))

    def run(self, script: str, *arguments: str) -> "subprocess.CompletedProcess[str]":
        """Run a script on the first host."""
        text = script.replace("/etc/redis/", f"{self.folder}/")
        path = f"{self.folder}:{os.environ['PATH']}"
        return subprocess.run(
            ["sh", "-s", "--", *arguments],
            input=text,
            env=os.environ | {"PATH": path, "PLAY": str(self.folder)},
            capture_output=True,
            text=True,
            timeout=60,
        )

    @property
    def told(self) -> list[str]:
        """Return the changes that the script made, each with its host's address."""
        return (self.folder / "told").read_text().splitlines()
