"""Builds the plan's warnings about likely problems with the app, the settings and the hosts."""

from collections.abc import Iterator

from roles.app.artifact import Artifact, is_sample
from roles.app.built_jars import newer_build_warning
from roles.app.default_profile import displaced_problem, displaced_profiles
from roles.app.dependencies import keeps_own_sessions, own_session_store
from roles.app.environment import COOKIE, configured_cookie_value
from roles.engine.errors import RefusedError
from roles.lb.conflicts import displaced_defaults
from roles.lb.own_routes import visitors_path
from session_cluster.commands.deploy.app_harms import is_first_deploy, refuse_known_harm
from session_cluster.commands.deploy.forbidden_paths import forbidden_path_warnings
from session_cluster.commands.deploy.schema_harms import schema_harms
from session_cluster.commands.deploy.secret_harms import returning_secrets, secret_harms
from session_cluster.commands.deploy.separate_folders import separate_folder_warnings
from session_cluster.features.adoption.steps import nginx_warnings
from session_cluster.features.certificates.steps import chain_warnings
from session_cluster.features.migrations.rolling_back import migration_harms
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.database import bypass_errors
from session_cluster.shared.cluster.facts import FactsOf, HostFacts
from session_cluster.shared.cluster.harms import harms_error
from session_cluster.shared.cluster.journey import StartPageStep
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.cluster.redis_use import (
    data_without_redis,
    forced_redis_sessions,
    redis_warnings,
)
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.output.plan import ToDo
from session_cluster.shared.run.run import Run

# The last page of the sample app's journey.
SAMPLE_PAGE = "/image/raw"


def announced_app_warnings(run: Run) -> list[str]:
    """Return the warnings about the JAR and the settings.

    Raises RefusedError for a problem that this deploy would add. So a warning is about a harm that
    the kit can't be sure of, or that the site already has.
    """
    artifact, settings = run.decision.artifact, run.settings
    if artifact is None:
        return []
    refuse_known_harm(run, artifact)
    is_changing = any(map(run.needs_update, run.cluster.app))
    about_redis = [
        *forced_redis_sessions(artifact, settings),
        *data_without_redis(artifact, settings),
    ]
    to_do = [
        *bypass_errors(artifact, settings, run.decision.secrets),
        *(about_redis if is_changing else []),
        *_profiles(artifact, settings),
        *(_journey(artifact, settings) if is_first_deploy(run) else []),
        *_two_stores_warnings(artifact),
        *_unrouted_steps(run),
    ]
    return [
        *map(ToDo, to_do),
        *redis_warnings(artifact, settings),
        *separate_folder_warnings(run),
        *forbidden_path_warnings(run, artifact),
        *filter(None, [newer_build_warning(artifact.path)]),
        *_default_server_warnings(run),
        *chain_warnings(run),
        *nginx_warnings(run),
    ]


def _profiles(artifact: Artifact, settings: Settings) -> list[str]:
    profiles = displaced_profiles(artifact, settings)
    return [f"The app {displaced_problem(profiles)}"] if profiles else []


def _two_stores_warnings(artifact: Artifact) -> list[str]:
    store = own_session_store(artifact)
    if not store or keeps_own_sessions(artifact):
        return []
    return [
        f"app_jar has both {store} and Spring Session for Redis, so its sessions may not stay in "
        "its own store: remove the library that you don't want."
    ]


def _default_server_warnings(run: Run) -> list[str]:
    return [
        f"On {lb.name}, {warning}"
        for lb in run.cluster.lb
        for warning in displaced_defaults(run.settings, run.facts(lb))
    ]


def _unrouted_steps(run: Run) -> list[str]:
    settings = run.reports.settings
    own = settings.own_site
    paths = [step.path for step in settings.journey if own and not visitors_path(own, step.path)]
    if not paths:
        return []
    if isinstance(settings.journey[-1], StartPageStep):
        # Only a JVM knows where the start page is.
        if not run.reports.current.start_page:
            return []
        return [
            f"{settings.nginx_site} doesn't pass {paths[0]} to the app, so `verify` can check no "
            "session: set a `journey` with a page that it does pass."
        ]
    return [
        f"{settings.nginx_site} doesn't seem to pass the journey's {paths[0]} to the app, so "
        "`verify` may fail: use pages that visitors reach, with the paths that the app sees."
    ]


def announced_edits(run: Run) -> list[str]:
    """Warn of manual edits to nginx's files, which the command will overwrite."""
    return [
        ToDo(
            f"On {lb.name}, {path} was edited by hand. The run replaces it, and keeps a copy in "
            f"{run.paths.edited_files}. Put your own directives into nginx_site: "
            "docs/nginx.md."
        )
        for lb in run.cluster.lb
        if run.facts(lb).lb_installed != run.facts(lb).lb_loaded
        for path in run.facts(lb).edited_by_hand
    ]


def _journey(artifact: Artifact, settings: Settings) -> list[str]:
    last = settings.journey[-1]
    if isinstance(last, StartPageStep):
        return [
            "The health checks only request the start page. With a `journey`, they would also log "
            "in and check that what a visitor enters is kept: docs/journey.md."
        ]
    if is_sample(artifact.path) or last.path != SAMPLE_PAGE:
        return []
    return [
        "The journey is the sample app's, which uploads a picture to /image. Set `journey` to how "
        "your visitors get a session: docs/journey.md."
    ]


def announced_warnings(cluster: Cluster, facts: FactsOf) -> Iterator[str]:
    for member in cluster.members:
        yield from (f"On {member.name}, {warning}." for warning in facts(member).warnings)
    settings = cluster.settings
    others = {app for lb in cluster.lb for app in _apps_at_same_name(settings, facts(lb))}
    if others and not (settings.session_cookie or configured_cookie_value(settings, "name")):
        yield (
            f"Browsers share this site's cookies with {' and '.join(sorted(others))}, because only "
            "the port differs. With the same session cookie, logging in to one site logs the "
            f"visitor out of the other: set {COOKIE}.name in spring_properties, or other "
            "server_names."
        )


def _apps_at_same_name(settings: Settings, lb: HostFacts) -> Iterator[str]:
    names, apps = set(settings.server_names), {Paths(e.app).site_link: e.app for e in lb.neighbours}
    if settings.nginx_site:
        return
    for site in lb.nginx_sites:
        is_same = bool(names.intersection(site.names)) if names else site.is_for_any_name
        if site.file in apps and is_same:
            yield apps[site.file]


def announced_old_revision(run: Run) -> Iterator[str]:
    """Warn if the restored revision lacks its Java, or brings back secrets.

    Raises RefusedError for a harm that this rollback would do, and that isn't accepted.
    """
    if not any(map(run.needs_update, run.cluster.app)):
        return
    harms = [*schema_harms(run), *migration_harms(run), *secret_harms(run)]
    if error := harms_error(harms, run.settings.accepted_differences):
        raise RefusedError(error)
    for server in run.cluster.app:
        if java := run.facts(server).missing_java.get(run.decision.revision):
            yield (
                f"{server.name} no longer has {java}, so the restored revision will use the same "
                "Java as the running one."
            )
    if names := returning_secrets(run):
        yield (
            f"That revision has earlier values of {', '.join(names)}. If they have leaked "
            "or no longer work, deploy its JAR with today's settings instead (--data app_jar=…)."
        )
