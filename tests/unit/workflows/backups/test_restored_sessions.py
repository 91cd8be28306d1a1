"""Which keys a restore takes from a backup, and when they expire; tested with a real Redis."""

import pytest

from roles.engine.scripts import script_file
from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster

SESSIONS = "spring:session:sessions"
USED, ENDS, AGE = 1_798_000_000_000, 4_000_000_000_000, 7_200_000
# Lua, because the arguments of a command can't have zero bytes. Java's ends with the number.
FORMATS = {
    "Java": "'\\172\\237\\0\\5sr java.lang.Long' .. struct.pack('>I8', {})",
    "JSON": """'["java.lang.Long",{}]'""",
}


def test_copies_of_a_rehearsal_are_not_restored(tmp_path):
    settings = cluster().settings
    with local_redis(settings, tmp_path) as redis:
        redis.ask("hset", f"{SESSIONS}:live", "lastAccessedTime", "1798000000000")
        redis.ask("set", f"{SESSIONS}:expires:live", "")
        script = script_file("copies.lua").read_text()
        redis.ask(
            "eval", script, "0", settings.session_namespace, "copy", "60", "live", "copy", "b"
        )
        assert redis.ask("exists", f"{SESSIONS}:copy") == "1"
        script = script_file("renew_sessions.lua").read_text()
        redis.ask("eval", script, "0", settings.session_keys, "1000")
        assert sorted(redis.ask("keys", "*").split()) == [
            *(f"{SESSIONS}:expires:live", f"{SESSIONS}:live")
        ]


@pytest.mark.parametrize("time", FORMATS.values(), ids=FORMATS)
def test_session_has_as_much_time_left_as_when_the_backup_was_taken(tmp_path, time):
    settings, key = cluster().settings, f"{SESSIONS}:live"
    write = f"return redis.call('HSET', KEYS[1], 'lastAccessedTime', {time.format(USED)})"
    later = f"return redis.call('HGET', KEYS[1], 'lastAccessedTime') == {time.format(USED + AGE)}"
    with local_redis(settings, tmp_path) as redis:
        redis.ask("eval", write, "1", key)
        redis.ask("pexpireat", key, str(ENDS))
        script = script_file("renew_sessions.lua").read_text()
        redis.ask("eval", script, "0", settings.session_keys, str(AGE))
        assert redis.ask("pexpiretime", key) == str(ENDS + AGE)
        assert redis.ask("eval", later, "1", key) == "1"
