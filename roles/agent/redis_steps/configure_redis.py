"""Applies the configuration of Redis and Sentinel, if possible without a restart."""

from os.path import dirname
from typing import NamedTuple, NoReturn

from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis, RedisError
from roles.agent.redis.configuring import (
    DesiredRedis,
    RedisSetup,
    SharedSecrets,
    changes_at_runtime,
)
from roles.agent.redis.hand_over import CHOSEN_PRIORITY, hand_over
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.sentinel import DesiredSentinel, SentinelSetup
from roles.agent.redis.users import ensure_password, user_commands
from roles.agent.slots.candidate import decoded_files

START_SECONDS, REWRITE_SECONDS = 30, 120
USUAL_PRIORITY = 100


class RedisFiles(NamedTuple):
    """The files around Redis. The paths in `originals` and `obsolete` are separated by spaces."""

    # The files of the kit's service, each as one line "PATH BASE64_CONTENT".
    service_lines: str
    # Configuration files that the kit didn't make, and of which it keeps a copy.
    originals: str
    obsolete: str


def main(
    machine: Machine,
    layout: RedisLayout,
    app: RedisApp,
    desired: DesiredRedis,
    desired_sentinel: DesiredSentinel,
    secrets: SharedSecrets,
    further: RedisFiles,
) -> None:
    host = RedisHost(machine, layout)
    setup, sentinel = RedisSetup(host, app, desired), SentinelSetup(host, app, desired_sentinel)
    _await_pending_restart(host)
    _keep_originals(machine, further.originals.split())
    is_running, running = machine.systemd.is_active(layout.redis_server), setup.running_redis()
    reasons = setup.reasons_to_restart(running) if is_running else []
    if reasons:
        _write_append_only_file(host, running)
    is_newcomer = not machine.files.exists(layout.redis_loaded)
    _install_files(setup, secrets, is_newcomer)
    _install_units(setup, further)
    if desired.replicates:
        sentinel.install_scripts()
    if is_running and not reasons:
        _change_at_runtime(setup)
    else:
        _restart(setup, running, reasons)
    _await_redis(setup)
    if desired.replicates:
        _replicate(setup, is_newcomer)
        sentinel.apply()
    else:
        _become_primary(setup)
    host.note_as_loaded()


def _await_pending_restart(host: RedisHost) -> None:
    """systemd delays the restart of a crashed primary, so that Sentinel can promote a replica.

    An earlier start would keep it the primary, and it would reject writes until the replicas had
    synchronized.
    """
    machine, unit = host.machine, host.layout.redis_server
    machine.clock.wait_for(
        lambda: machine.systemd.value(unit, "SubState") != "auto-restart", START_SECONDS
    )


def _keep_originals(machine: Machine, paths: list[str]) -> None:
    for path in paths:
        copy = f"{path}.before-session-cluster"
        if not machine.files.exists(copy):
            machine.commands.require("cp", "-p", path, copy)
        machine.say(f"kept a copy of {path} in {copy}")


def _write_append_only_file(host: RedisHost, redis: Redis) -> None:
    """With `appendonly`, a restarted Redis ignores its RDB file, and so would start empty."""

    def is_written() -> bool:
        info = redis.info("persistence")
        names = ("aof_rewrite_in_progress", "aof_rewrite_scheduled", "aof_last_bgrewrite_status")
        return [info.get(name) for name in names] == ["0", "0", "ok"]

    if redis.config("appendonly").get("appendonly") != "no":
        return
    if not redis.attempt("CONFIG", "SET", "appendonly", "yes"):
        raise FailedError(
            "Redis can't write its append-only file, so it is not restarted: see its log"
        )
    if not host.machine.clock.wait_for(is_written, REWRITE_SECONDS):
        raise FailedError(
            f"Redis did not write its append-only file within {REWRITE_SECONDS} s: see its log"
        )


def _install_files(setup: RedisSetup, secrets: SharedSecrets, is_newcomer: bool) -> None:
    host, desired, files, layout = setup.host, setup.desired, setup.host.files, setup.host.layout
    ensure_password(files, setup.app.redis_password_file, secrets.app_password)
    ensure_password(files, layout.redis_admin_password_file)
    seed = [desired.seed]
    if desired.replicates:
        ensure_password(files, layout.sentinel_password_file, secrets.sentinel_password)
        seed.append(f"masterauth {files.line(layout.sentinel_password_file)}")
        if desired.address != desired.primary:
            seed.append(f"replicaof {desired.primary} {desired.app_port}")
    # This fails in a container, whose kernel settings belong to its host.
    host.machine.commands.run("sysctl", "-q", "-p", layout.sysctl_of_redis)
    host.write_for_redis(layout.redis_settings, desired.configuration)
    host.write_for_redis(layout.redis_users, setup.acl_text(secrets.others_users))
    if is_newcomer or not setup.is_seeded():
        host.write_for_redis(layout.redis_conf, "\n".join([*seed, ""]))


def _install_units(setup: RedisSetup, further: RedisFiles) -> None:
    """The kit's program must be in place before Sentinel calls it, and before Redis stops."""
    files, systemd, layout = setup.host.files, setup.host.machine.systemd, setup.host.layout
    service = decoded_files(further.service_lines)
    contents = {**service, layout.redis_unit_options: setup.desired.unit_options.encode()}
    changed = {path for path, content in contents.items() if files.read(path) != content}
    for path in changed:
        if not files.exists(dirname(path)):
            files.make_folder(dirname(path))
        files.write(path, contents[path], 0o644)
    if changed or systemd.needs_reload(layout.redis_server):
        systemd.reload()
    for unit in (layout.redis_server, layout.redis_service_unit):
        if not systemd.is_enabled(unit):
            systemd.enable(unit)
    if changed or not systemd.is_active(layout.redis_service_unit):
        systemd.restart(layout.redis_service_unit)
    files.remove(*further.obsolete.split())


def _change_at_runtime(setup: RedisSetup) -> None:
    redis, desired = setup.redis(), setup.directives()
    changes = changes_at_runtime(redis.config(*desired), desired, redis.info("replication"))
    for name, value in changes.items():
        if not redis.attempt("CONFIG", "SET", name, value):
            _fail_as_rejected(setup, f"{name} {value}")
    try:
        redis.require_all(user_commands(setup.host.files, setup.users))
    except RedisError:
        _fail_as_rejected(setup, f"the users in {setup.host.layout.redis_users}")


def _fail_as_rejected(setup: RedisSetup, what: str) -> NoReturn:
    """Don't restart Redis instead, because the plan has announced no restart."""
    raise FailedError(
        f"Redis rejected {what}. Its files are in place: at a quiet time, run systemctl restart "
        f"{setup.host.layout.redis_server} on this host, then deploy again"
    )


def _restart(setup: RedisSetup, running: Redis, reasons: list[str]) -> None:
    machine, info = setup.host.machine, running.info("replication")
    has_replicas = info.get("role") == "master" and info["connected_slaves"] != "0"
    fails_over = setup.desired.replicates and has_replicas
    for reason in reasons:
        machine.say(f"Redis is restarted{' after a failover' if fails_over else ''}: {reason}")
    if fails_over:
        _hand_over(setup.host)
    # If the start fails, `_await_redis` shows the log.
    machine.commands.run("systemctl", "restart", setup.host.layout.redis_server)


def _hand_over(host: RedisHost, chosen: str = "") -> None:
    try:
        hand_over(host, chosen)
    except FailedError as error:
        raise FailedError(f"{error}: see session-cluster status, then deploy again") from None


def _fail_with_log(host: RedisHost, problem: str) -> NoReturn:
    lines = host.log_end(host.layout.redis_log)
    raise FailedError("\n".join([f"{problem}; the last lines of its log:", *lines]))


def _await_redis(setup: RedisSetup) -> None:
    if not setup.host.machine.clock.wait_for(setup.lets_app_in, START_SECONDS):
        place = f"{setup.desired.address}:{setup.desired.port}"
        _fail_with_log(setup.host, f"Redis did not answer at {place} within {START_SECONDS} s")


def _replicate(setup: RedisSetup, is_newcomer: bool) -> None:
    host, desired, redis = setup.host, setup.desired, setup.redis()

    def is_in_sync() -> bool:
        info = redis.info("replication")
        return info.get("role") == "master" or info.get("master_link_status") == "up"

    if not setup.has_peers_password():
        password = host.files.line(host.layout.sentinel_password_file)
        redis.require_all([("CONFIG", "SET", "masterauth", password), ("CONFIG", "REWRITE")])
    is_primary = redis.info("replication").get("role") == "master"
    if is_newcomer and is_primary and desired.address != desired.primary:
        redis.ask_all([("REPLICAOF", desired.primary, desired.app_port), ("CONFIG", "REWRITE")])
    if not host.machine.clock.wait_for(is_in_sync, REWRITE_SECONDS):
        primary = redis.info("replication").get("master_host")
        _fail_with_log(
            host,
            f"Redis on {desired.address} did not start replicating from {primary} within "
            f"{REWRITE_SECONDS} s",
        )


def _become_primary(setup: RedisSetup) -> None:
    """A replica may be the only Redis host that is left in the inventory."""
    redis = setup.redis()
    if redis.info("replication").get("role") != "master":
        redis.ask("CONFIG", "SET", "replica-priority", CHOSEN_PRIORITY)
        _hand_over(setup.host, setup.desired.address)
        redis.ask_all(
            [("CONFIG", "SET", "replica-priority", USUAL_PRIORITY), ("CONFIG", "REWRITE")]
        )
