"""The service that deletes cache entries before Redis runs out of memory."""

from roles.engine.installed_files import checksum, encoded
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from roles.engine.templates import render
from roles.redis.paths import RedisPaths
from roles.redis.run import RedisRun


def eviction_files(paths: RedisPaths) -> dict[str, str]:
    templates = {
        paths.redis_room_script: "redis/keep-room.sh",
        paths.redis_room_command: "redis/keep-room.lua",
        paths.redis_room_unit_file: "redis/systemd/system/keep-room.service.j2",
    }
    return {path: render(template, **paths.variables) for path, template in templates.items()}


@step("Install the service that evicts cache entries from Redis")
def keep_room(redis: RedisRun, member: Member) -> Commands:
    texts = eviction_files(redis.paths)
    # As hosts compute it (redis/scripts/parts/facts.sh).
    if redis.facts(member).redis_room != checksum(*texts.values()):
        yield script_step(redis.run, "redis_room", {"texts": encoded(texts)})
