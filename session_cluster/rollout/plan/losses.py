"""Refuses a plan that ends sessions without the operator's permission, and names the ways out."""

from collections.abc import Collection, Iterable, Iterator

from roles.profile import Profile
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.advice import ALLOW_LOSS, deploy_command
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Goal, Place, Plan, Site, Slot, Where, keys_of

ENDS_SESSIONS = "This run would end sessions."
OUTDATED_COOKIES = (
    "nginx can't delete the session cookie of `clustered`, because of its name, path or domain. A "
    "visitor who still has that cookie from an earlier swap may then reach the wrong server. Wait "
    f"until the sessions from before the last swap have ended. {Limit.OUTDATED_COOKIE}"
)


def loss_refusal(site: Site, goal: Goal, plan: Plan, other_losses: Iterable[str] = ()) -> str:
    """Return why the plan must not run, or "".

    `other_losses` are sentences about sessions that the run ends outside the plan's steps.
    """
    if goal.may_end_sessions:
        return ""
    causes = list(other_losses)
    # A rollout plans again after it has reverted a restart, and only that plan is carried out.
    if not plan.slots(Action.REVERT):
        causes += [*_causes(site, goal, plan), *stranded_visitors(site, plan)]
    if not causes:
        return ""
    lines = (f"    {cause}" for cause in dict.fromkeys(causes))
    return "\n".join([ENDS_SESSIONS, *lines, f"{ALLOW_LOSS} {Limit.END}"])


def renamed_cookie(site: Site, new: Slot, cookies: Collection[str]) -> str:
    """Return why the sessions that a started JVM inherits would end; "" if they can be found.

    `cookies` has the names that the new JVMs have reported. A JVM that drains keeps its cookie.
    """
    for old in (each for each in site.slots if each.server == new.server):
        if new.profile.in_redis:
            inherits = old.state == "active" and site.sessions_in_redis != 0
        else:
            has_sessions = old.sessions.count != 0 or old.sessions.are_outside
            inherits = old.key == new.key and old.runs and has_sessions
        is_renamed = old.cookie and cookies and old.cookie not in cookies
        if inherits and old.profile == new.profile and is_renamed:
            return (
                f"sessions: visitors have the cookie {old.cookie}, but the new JVM reads "
                f"{' or '.join(sorted(cookies))}, which would log them out. Keep the cookie's name."
            )
    return ""


def _causes(site: Site, goal: Goal, plan: Plan) -> Iterator[str]:
    for place, count in plan.losses.items():
        if not _is_lost_already(site, place):
            yield f"{count or 'An unknown number'} {place}: {_cause(site, goal, plan, place)}"


def _slot_at(site: Site, place: Place) -> Slot:
    return next(slot for slot in site.slots if slot.place == place)


def _is_lost_already(site: Site, place: Place) -> bool:
    """Return whether the sessions were in a JVM that is down, or on a dead or skipped host."""
    if place.kind is Where.SLOT:
        slot = _slot_at(site, place)
        return not (slot.runs or slot.sessions.are_on_disk)
    if place.kind is Where.REDIS:
        return site.skips_redis
    skipped = {server.host for server in site.servers if not server.slots}
    return place.name in site.dead_hosts | skipped


def _cause(site: Site, goal: Goal, plan: Plan, place: Place) -> str:
    match place.kind:
        case Where.SLOT:
            slot = _slot_at(site, place)
            if slot.sessions.are_on_disk:
                return "they wait on disk for that JVM. Repeat the command when it has started."
            return f"{_reason_to_end(goal, slot)}. {_reason_to_stop(site, goal, plan, slot)}"
        case Where.REDIS:
            return _reason_to_leave_redis(site, goal, plan)
        case Where.HOST if place.name in site.present_hosts:
            return "nginx routes their IDs to two servers, and the run corrects that."
        case Where.HOST | Where.LINGERING_HOST:
            return (
                "that server has left the inventory, but still runs. Keep it in the inventory "
                f"until {deploy_command(Profile.CLUSTERED)} has moved its sessions into Redis, or "
                "they have drained."
            )
        case Where.OLD_APP:
            return (
                "that app must stop before the new one starts. With memory and a port for a second "
                'JVM, and restarts = "auto", it keeps its visitors.'
            )
        case Where.UNLISTED_APP:
            return "nginx can keep visitors only with the apps that adopt_apps names."


def _reason_to_end(goal: Goal, slot: Slot) -> str:
    is_swap = goal.revisions.get(slot.server, ("", slot.profile))[1] != slot.profile
    if is_swap and not goal.moves_sessions_in_swap:
        return _setting_against_move(goal)
    if reason := slot.sessions.reason_to_stay or slot.redis_fitness.obstacle:
        return reason
    if slot.key in goal.staying:
        return "they have failed to move"
    return "the JVM can't move them" if is_swap else "the JVM can't save them"


def _setting_against_move(goal: Goal) -> str:
    return f"{'linger' if goal.hands_over else 'handover = False'} keeps them from moving"


def _reason_to_stop(site: Site, goal: Goal, plan: Plan, slot: Slot) -> str:
    """Return why the slot's JVM doesn't go on serving its sessions, and how to let it."""
    if goal.suspends:
        return "The patch stops that JVM. Wait until these sessions have ended."
    if slot.state == "draining":
        return "The run has to stop that JVM. Wait until it has stopped by itself."
    if slot.key not in keys_of([*plan.held, *plan.slots(Action.START)]):
        return "No JVM may keep its old settings in this command, so they can't drain."
    return f"They would drain beside a second JVM, but {_reason_for_one_jvm(site, goal, slot)}."


def _reason_for_one_jvm(site: Site, goal: Goal, slot: Slot) -> str:
    server = next(each for each in site.servers if each.name == slot.server)
    if goal.migrates == "breaking":
        return "the old release must stop for the migration"
    if len(goal.ports) == 1:
        return 'restarts is "in_place"'
    if server.obstacle:
        return f"on {server.name}, {server.obstacle}"
    return f"the other slot of {server.name} is still draining: wait until it has stopped"


def _reason_to_leave_redis(site: Site, goal: Goal, plan: Plan) -> str:
    in_redis = [slot for slot in site.slots if slot.profile.in_redis]
    if not goal.moves_sessions_in_swap:
        return f"{_setting_against_move(goal)}, and no JVM goes on using Redis for them."
    if site.reason_to_stay_in_redis:
        return f"they can't move out of Redis, because {site.reason_to_stay_in_redis}."
    stay = f"{deploy_command(Profile.CLUSTERED)} keeps them. Swap when that has succeeded."
    if down := [slot for slot in in_redis if not slot.listens]:
        return f"{down[0]} is down, and only a running JVM can move them. {stay}"
    if goal.migrates == "breaking":
        return f"the JVMs that could move them must stop for the migration. {stay}"
    restarts = [slot for slot in in_redis if slot.key in keys_of(plan.held)]
    if unable := [slot for slot in restarts if not slot.abilities.can_take]:
        return f"{unable[0]} restarts in place, and its JVM can't move them. {stay}"
    return f"not every server can take its share of them now. {stay}"


def stranded_visitors(site: Site, plan: Plan) -> Iterator[str]:
    """Describe the visitors whom nginx may route past their session once it has left Redis."""
    if not any(step.owners and step.strands_sessions for step in plan.steps):
        return
    if site.may_have_outdated_cookies:
        yield OUTDATED_COOKIES
    removed = {
        each.host for step in plan.steps for each in step.backends if each.state == "removed"
    }
    if running := sorted(removed - site.dead_hosts):
        yield (
            f"nginx still sends visitors to {', '.join(running)}, outside the inventory. Sessions "
            "that have moved from there into Redis would end. Swap when linger has ended. "
            f"{Limit.SERVERS_LEAVE}"
        )
