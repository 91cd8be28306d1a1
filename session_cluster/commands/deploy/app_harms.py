"""Refuses a deploy whose JAR or settings the kit knows to break the site, or to make it worse."""

from collections.abc import Iterator

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.default_profile import ACTIVE, displaced_problem, displaced_profiles
from roles.app.dependencies import (
    SESSION,
    has_library,
    keeps_own_sessions,
    missing_session_starters,
    own_session_store,
)
from roles.app.schema_drops import certain_drop, database_url
from roles.engine.errors import RefusedError
from session_cluster.commands.deploy.forbidden_paths import forbidden_path_harms
from session_cluster.commands.deploy.separate_folders import separate_folder_harms
from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.database import bypass_error, drop_error
from session_cluster.shared.cluster.database_urls import bypassing_urls
from session_cluster.shared.cluster.harms import SESSIONS_IN_MEMORY, Harm, harms_error
from session_cluster.shared.cluster.journey import may_have_session
from session_cluster.shared.cluster.redis_use import (
    cache_changes,
    data_without_redis,
    forced_redis_sessions,
    shared_redis_changes,
)
from session_cluster.shared.run.accepted_before import accepted_before
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_apps import running_apps
from session_cluster.shared.run.running_drops import JPA_DROP, DropAtStop, drops_at_stop

COPY_ADVICE = (
    "To keep the data, copy the database under another name, and set the copy's URL as "
    "spring.datasource.url in the same deploy. Changes after the copy are lost."
)


def is_first_deploy(run: Run) -> bool:
    """Return whether no server has a working app yet."""
    return not any(each.healthy or each.answered == 200 for each in map(run.facts, run.cluster.app))


def refuse_known_harm(run: Run, artifact: Artifact) -> None:
    """Raise RefusedError for a harm that this deploy would add, and that isn't accepted."""
    if not any(map(run.needs_update, run.cluster.app)):
        return
    if error := _profile_error(run, artifact) or _forced_redis_error(run, artifact):
        raise RefusedError(error)
    configuration = Configuration(artifact, run.settings, run.decision.secrets)
    lasting = [*_denied_redis(run, artifact), *separate_folder_harms(run)]
    harms = [
        *_lost_session_store(run, artifact),
        *_dropped_schema(run, configuration),
        *_wrong_database(run, configuration),
        *(each for each in lasting if each.id not in accepted_before(run)),
        *forbidden_path_harms(run, artifact),
    ]
    if error := harms_error(harms, run.settings.accepted_differences):
        raise RefusedError(error)


def _profile_error(run: Run, artifact: Artifact) -> str:
    """The default profile may turn off only those profiles that it already turns off."""
    if not (profiles := displaced_profiles(artifact, run.settings)):
        return ""
    is_known = not is_first_deploy(run) and all(
        app.configuration.value(ACTIVE) == run.settings.active_profiles
        and set(profiles) <= set(displaced_profiles(app.jar.artifact, run.settings))
        for app in running_apps(run)
    )
    return "" if is_known else f"app_jar {displaced_problem(profiles)}"


def _forced_redis_error(run: Run, artifact: Artifact) -> str:
    """An annotation keeps the sessions in Redis, so they can't be swapped into memory."""
    runs_clustered = any(run.facts(server).profile.in_redis for server in run.cluster.app)
    return "\n".join(forced_redis_sessions(artifact, run.settings)) if runs_clustered else ""


def _lost_session_store(run: Run, artifact: Artifact) -> Iterator[Harm]:
    settings, starters = run.settings, missing_session_starters(artifact)
    if not (settings.session_profile.in_redis and may_have_session(settings.journey)):
        return
    if keeps_own_sessions(artifact):
        text = (
            f"app_jar stores its sessions with {own_session_store(artifact)}, not in Redis: set "
            "session_profile to sticky, which leaves them there."
        )
    elif starters:
        text = (
            "app_jar has no Spring Session, which stores the sessions in Redis: add "
            f"{' and '.join(each.partition(':')[2] for each in starters)} to the app, or set "
            "session_profile to sticky. For a site without sessions, set "
            'journey = [{"get": "/"}].'
        )
    else:
        return
    if is_first_deploy(run) or _ends_working_sessions(run, artifact):
        yield Harm(text, SESSIONS_IN_MEMORY)


def _ends_working_sessions(run: Run, artifact: Artifact) -> bool:
    """Return whether `clustered` without Spring Session for Redis is worse than what runs now."""
    all_in_redis = all(run.facts(server).profile.in_redis for server in run.cluster.app)
    # A swap or a new server spreads the requests of a session that only one JVM has.
    if not all_in_redis and not keeps_own_sessions(artifact):
        return True
    return any(
        app.slot.profile.in_redis and _store_of(app.jar.artifact) != _store_of(artifact)
        for app in running_apps(run)
    )


def _store_of(artifact: Artifact) -> str | None:
    return SESSION if has_library(artifact, SESSION) else own_session_store(artifact)


def _dropped_schema(run: Run, configuration: Configuration) -> Iterator[Harm]:
    drop, running = certain_drop(configuration), drops_at_stop(run, configuration)
    if not drop:
        yield from map(_drop_by_running_release, running)
    else:
        text = drop_error(drop)
        has_old_app = any(run.facts(server).has_old_app for server in run.cluster.app)
        # Turning the property off would lead straight to the running app's drop. An app that the
        # kit hasn't started probably has the same JAR.
        if any(each.setting for each in running) or (has_old_app and drop.at_stop):
            text += f" But the running app will still drop the tables when it stops. {COPY_ADVICE}"
        yield Harm(text, JPA_DROP)


def _drop_by_running_release(found: DropAtStop) -> Harm:
    app, setting = found
    release = f"The running release {app.slot.release} on {app.server.name}"
    if not setting:
        return Harm(
            f"{release} can't be read ({app.jar.unread}), so the kit doesn't know whether it drops "
            "its tables when it stops, as with ddl-auto=create-drop. Run the command again.",
            difference_id("unread release", app.slot.release),
        )
    return Harm(
        f"{release} has {setting}, so it drops the tables when this deploy stops it. "
        f"{COPY_ADVICE} If you deploy without a copy, the old release stops first, and the new one "
        "must create the tables again.",
        difference_id("schema at stop"),
    )


def _wrong_database(run: Run, configuration: Configuration) -> Iterator[Harm]:
    for name in bypassing_urls(configuration):
        urls = configuration.value(name), database_url(configuration)
        running = (app.configuration for app in running_apps(run))
        if is_first_deploy(run) or any((e.value(name), database_url(e)) != urls for e in running):
            yield Harm(bypass_error(name), difference_id("database", name))


def _denied_redis(run: Run, artifact: Artifact) -> Iterator[Harm]:
    """Yield the app's uses of Redis that work now, and would fail after this deploy."""
    settings, all_facts = run.settings, [run.facts(server) for server in run.cluster.app]
    had_redis = any(each.profile.in_redis or each.redis_in_clear for each in all_facts)
    if had_redis:
        for text in data_without_redis(artifact, settings):
            yield Harm(text, difference_id("data without Redis", text))
    is_same_jar = all(each.release == run.decision.release for each in all_facts)
    # An app that lists its prefixes for the first time gives up all other keys.
    loses_keys = settings.redis_key_prefixes and run.redis.installed_data()
    if settings.uses_redis and (loses_keys or not (had_redis and is_same_jar)):
        shared = shared_redis_changes(artifact, settings, run.redis.other_apps())
        for change in (*shared, *cache_changes(artifact, settings)):
            yield Harm(str(change), difference_id("denied caches", change.problem))
