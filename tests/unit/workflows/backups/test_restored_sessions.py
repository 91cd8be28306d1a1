"""Which keys a restore and a drill take from a backup, and when they end; with a real Redis."""

import json
import os
import pwd
import re
import shutil
import struct
import subprocess
from time import time

import pytest

from session_cluster.commands.backups.stored import moving_sessions, second_redis
from session_cluster.commands.check.redis import local_redis
from session_cluster.features.rehearsal import copies
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.locking_runs import wait_until
from tests.unit.doubles.shell_scripts import text_of_script

SETTINGS = cluster().settings
SESSIONS = "spring:session:sessions"
INDEX = "spring:session:index:PRINCIPAL_NAME_INDEX_NAME:ann"
HOUR, DAY = 3600, 86_400
JAVA = b"\xac\xed\0\5"
# How each serializer writes a Long, an Integer and a String.
SERIALIZERS = {
    "Java": (
        lambda number: JAVA + b"sr java.lang.Long" + struct.pack(">q", number),
        lambda number: JAVA + b"sr java.lang.Integer" + struct.pack(">i", number),
        lambda text: JAVA + b"t" + struct.pack(">H", len(text)) + text.encode(),
    ),
    "JSON": (
        lambda number: b'["java.lang.Long",%d]' % number,
        lambda number: b"%d" % number,
        lambda text: json.dumps(text).encode(),
    ),
}


class RedisHost:
    """A live Redis, on which the kit's scripts run as the current user."""

    def __init__(self, redis, folder):
        self.redis, self.ask, self.folder = redis, redis.ask, folder
        self.long, self.integer, self.string = SERIALIZERS["Java"]
        (folder / "password").write_text(redis.admin_password)
        # Only root may change the account.
        (folder / "setpriv").write_text(
            '#!/bin/sh\nshift 5\n[ "$1" != --pdeathsig ] || shift 2\nexec "$@"\n'
        )
        (folder / "chown").write_text("#!/bin/sh\n")
        for name in ("setpriv", "chown"):
            (folder / name).chmod(0o755)
        self.step = hold_lock(folder / "state")

    def write(self, *words):
        """Send a command whose last word is bytes."""
        *command, value = words
        self._send(["-x", *command], value)

    def _send(self, arguments, content):
        subprocess.run(
            ["redis-cli", "-p", str(self.redis.port), *arguments],
            input=content,
            env={**os.environ, "REDISCLI_AUTH": self.redis.admin_password},
            check=True,
            capture_output=True,
        )

    def add(self, name, idle=0, timeout=HOUR, ttl=HOUR, is_indexed=False):
        key = f"{SESSIONS}:{name}"
        self.write("hset", key, "lastAccessedTime", self.long(int(time() - idle) * 1000))
        self.write("hset", key, "maxInactiveInterval", self.integer(timeout))
        if ttl:
            self.ask("expire", key, str(ttl))
        if is_indexed:
            self.ask("set", f"{SESSIONS}:expires:{name}", "", "ex", str(HOUR))
            self.write("sadd", INDEX, self.string(name))
            self.write("zadd", f"{SESSIONS}:expirations", "1", self.string(name))

    def stored(self):
        return {key.removeprefix(f"{SESSIONS}:") for key in self.ask("keys", "*").split()}

    def back_up(self, *last_commands):
        self._send([], "\n".join([*last_commands, "save\n"]).encode())
        (self.folder / "second").mkdir()
        shutil.move(self.folder / "dump.rdb", self.folder / "second/sessions.rdb")

    def run(self, script, age=0, **given):
        variables = {
            **SETTINGS.paths.variables,
            **second_redis(SETTINGS, "test"),
            **moving_sessions(),
            **self.step,
            "folder": str(self.folder / "second"),
            "redis_state": str(self.folder / "state"),
            "redis_tls": str(self.folder / "tls"),
            "redis_admin_password_file": str(self.folder / "password"),
            "redis_account": pwd.getpwuid(os.geteuid()).pw_name,
            "port": str(self.redis.port),
            "busy_timeout": "20",
            "taken": str(int(time() - age)),
            **given,
        }
        ended = subprocess.run(
            ["sh"],
            input=text_of_script(script, variables),
            env={"PATH": f"{self.folder}:{os.environ['PATH']}"},
            capture_output=True,
            errors="replace",
            timeout=60,
        )
        return ended.stdout + ended.stderr


@pytest.fixture
def host(tmp_path_factory):
    # The path of a Unix socket must be short.
    folder = tmp_path_factory.mktemp("redis")
    with local_redis(SETTINGS, folder) as redis:
        yield RedisHost(redis, folder)


@pytest.mark.parametrize("serializer", SERIALIZERS)
def test_restore_lengthens_no_session(host, serializer):
    host.long, host.integer, host.string = SERIALIZERS[serializer]
    host.add("live", idle=HOUR // 2, is_indexed=True)
    host.add("endless", idle=DAY, timeout=-1, ttl=None)
    host.add("timed-out", idle=HOUR + 1, is_indexed=True)
    host.add("logged-out", timeout=0)
    live = f"{SESSIONS}:live"
    content, expiry = host.ask("hgetall", live), int(host.ask("pexpiretime", live))
    host.back_up()
    host.ask("flushall")

    said = host.run("restore_sessions", age=600)
    assert said.startswith("2 sessions restored\n1 sessions in the backup have expired"), said
    assert "can't know of later logouts" in said
    assert host.stored() == {"live", "expires:live", "endless", "expirations", INDEX}
    assert host.ask("scard", INDEX) == host.ask("zcard", f"{SESSIONS}:expirations") == "1"
    assert host.ask("hgetall", live) == content
    # MIGRATE sends the remaining time.
    assert int(host.ask("pexpiretime", live)) == pytest.approx(expiry, abs=2000, rel=0)
    assert host.ask("ttl", f"{SESSIONS}:endless") == "-1"


def test_session_with_unreadable_times_is_judged_by_its_ttl(host):
    for name in ("plain", "indexed"):
        host.ask("hset", f"{SESSIONS}:{name}", "lastAccessedTime", "encrypted")
    host.ask("set", f"{SESSIONS}:expires:indexed", "")
    host.back_up(f"expire {SESSIONS}:plain 2", f"expire {SESSIONS}:expires:indexed 2")
    wait_until(lambda: host.stored() == {"indexed"})
    host.ask("flushall")
    said = host.run("restore_sessions", age=DAY)
    assert said.startswith("0 sessions restored\n2 sessions in the backup have expired"), said
    assert host.stored() == set()


def test_old_backup_is_judged_as_of_its_time_and_restores_nothing(host):
    host.add("then-alive", idle=DAY)
    host.add("then-over", idle=2 * DAY)
    host.add("still-alive")
    host.back_up()
    host.ask("flushall")
    assert host.run("count_saved_sessions", age=DAY) == "2 1\n"
    assert host.stored() == set()


def test_logout_that_redis_still_knows_stays(host):
    host.add("ann", is_indexed=True)
    host.back_up()
    host.add("ann", timeout=0)
    host.ask("del", f"{SESSIONS}:expires:ann")
    assert "0 sessions restored; 1 others already existed" in host.run("restore_sessions")
    assert "expires:ann" not in host.stored()


def test_other_data_and_copies_of_a_rehearsal_are_not_restored(host):
    host.add("live", is_indexed=True)
    host.ask("set", "prices::1", "9")
    script = (copies.SCRIPTS / "copies.lua").read_text()
    host.ask("eval", script, "0", SETTINGS.session_namespace, "copy", "60", "live", "copy", "b")
    assert "copy" in host.stored()
    host.back_up()
    host.ask("flushall")
    host.run("restore_sessions")
    assert host.stored() == {"live", "expires:live", "expirations", INDEX}


def test_nothing_is_restored_unless_the_selection_has_finished(host):
    host.add("timed-out", idle=DAY)
    host.back_up()
    host.ask("flushall")
    assert "can't read the sessions" in host.run("restore_sessions", selection="error('broken')")
    assert host.stored() == set()


def test_new_backup_counts_the_sessions_that_are_alive(host):
    host.add("live", is_indexed=True)
    host.add("logged-out", timeout=0)
    assert host.run("give_sessions").startswith("sessions 1\nended 1\nbytes ")


@pytest.mark.parametrize(("own", "said"), [(f"{SESSIONS}:own", "1 1\n"), ("", "0 0\n")])
def test_drill_sends_the_live_redis_only_its_own_session(host, own, said):
    for name in ("own", "visitor"):
        host.add(name, is_indexed=True)
    before = host.stored()
    assert host.run("restore_test_session", keys=own) == said
    assert host.stored() == before
    restores = re.findall(r"cmdstat_restore:calls=(\d+)", host.ask("info", "commandstats"))
    assert restores == (["1"] if own else [])


def test_restore_stops_before_redis_would_evict_live_sessions(host):
    for number in range(100):
        host.add(f"old{number}")
        host.write("hset", f"{SESSIONS}:old{number}", "picture", os.urandom(50_000))
    host.back_up()
    host.ask("flushall")
    host.add("live", ttl=60)
    host.ask("config", "set", "maxmemory-policy", "volatile-ttl", "maxmemory", "4mb")
    said = host.run("restore_sessions")
    assert "Redis is full after" in said and "live" in host.stored() and len(host.stored()) > 1
