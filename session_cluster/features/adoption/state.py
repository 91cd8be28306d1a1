"""Derives the state of an adoption from the hosts' facts."""

from collections.abc import Iterator
from hashlib import sha256

from roles.engine.member import Member
from roles.lb.backends import ADOPTED, Backend
from roles.profile import Profile
from session_cluster.features.adoption.old_apps import OldAppEndpoint, old_apps
from session_cluster.shared.catalog import DRAIN
from session_cluster.shared.run.run import Run

# The kit gives each nginx backend an ID. The hand-made site's JVMs get 8 characters and the kit's
# JVMs get 10, so that their IDs can't collide.
ID_LENGTH = 8


def is_pending(run: Run) -> bool:
    """Return whether the adoption is unfinished on any load balancer.

    Either the load balancer still serves the hand-made site, or it has switched to the kit's site
    on trial. The trial lasts until the deploy confirms the adoption. During the trial, the load
    balancer may restore the hand-made site by itself.
    """
    named = set(run.settings.adopt_nginx)
    return any(
        facts.adoption != "done" and (facts.adoption or named & {s.file for s in facts.nginx_sites})
        for facts in map(run.facts, run.cluster.lb if named else ())
    )


def is_done(run: Run) -> bool:
    return not is_pending(run) and any(run.facts(lb).adoption == "done" for lb in run.cluster.lb)


def running_apps(run: Run) -> list[OldAppEndpoint]:
    return [each for each in old_apps(run.cluster) if each.port in run.facts(each.member).old_apps]


def name_of(run: Run, app: OldAppEndpoint) -> str:
    found = run.facts(app.member).old_apps.get(app.port)
    return f"{(found and found.unit) or f'the app at port {app.port}'} on {app.member.name}"


def ends_draining(run: Run) -> bool:
    return run.command is DRAIN and run.settings.allow_session_loss


def keeps_visitors(run: Run) -> bool:
    """Return whether the hand-made site's app must keep serving its in-memory sessions."""
    if not run.settings.adopt_apps or ends_draining(run) or not running_apps(run):
        return False
    if is_pending(run):
        return not run.settings.session_profile.in_redis
    return any(run.facts(lb).has_adopted_backends for lb in run.cluster.lb)


def old_backends(run: Run, state: str = ADOPTED) -> list[Backend]:
    """Return the hand-made site's JVMs as nginx backends, including the JVMs that have stopped.

    Without a copy of the old upstream, nginx applies ip_hash to this list. Omitting a stopped JVM
    would then send visitors to JVMs that don't have their sessions.
    """
    return [
        Backend(sha256(address.encode()).hexdigest()[:ID_LENGTH], address, Profile.STICKY, state)
        for address in run.settings.adopt_apps
    ]


def backends_with_visitors(run: Run) -> list[Backend]:
    return old_backends(run) if keeps_visitors(run) else []


def adoption_errors(run: Run, member: Member) -> Iterator[str]:
    """Yield an error if an unfinished adoption blocks this command on a host."""
    state, guard = run.facts(member).adoption or "", run.paths.guard_unit
    if state.startswith("trial") and run.lease.id not in state:
        yield (
            "an interrupted deploy was adopting the old site, and the host is bringing that back: "
            f"try again in two minutes, or see `journalctl -u {guard}` there."
        )
    elif member == run.cluster.lb[0] and not run.command.installs_jar and is_pending(run):
        yield "it still serves the site that was set up by hand: deploy first."


def forgotten_old_apps(run: Run) -> Iterator[str]:
    """Yield a sentence if nginx routes visitors to old apps that the settings no longer name."""
    is_routed = any(run.facts(lb).has_adopted_backends for lb in run.cluster.lb)
    if is_routed and not run.settings.adopt_apps:
        yield (
            "nginx still sends visitors to the app from before the adoption, but adopt_apps no "
            "longer names it. Keep that setting until a deploy says that the old app has stopped."
        )
