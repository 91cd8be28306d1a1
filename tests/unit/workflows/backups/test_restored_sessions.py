"""A restore skips the copies of a rehearsal; tested with a real Redis."""

from roles.engine.scripts import script_file
from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster

SESSIONS = "spring:session:sessions"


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
