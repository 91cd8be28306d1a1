"""Decides whether a server can run a second JVM next to the one that serves."""

from roles.app.heap import heap_mb
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.settings import Settings

# The most that a JVM is assumed to need for its start, until one has been measured.
START_MB = 400
# For the rest of the host.
RESERVE_MB = 128
INSIST = 'set restarts = "side_by_side"'


def objections(settings: Settings, facts: HostFacts, store: str) -> tuple[str, str]:
    """Return an obstacle and a drawback for a second JVM on a server; "" if there is none."""
    active, draining = facts.slot("active"), facts.slot("draining")
    owners = {each.port: each.app for each in facts.neighbours}
    owners |= {e.port: e.command for e in facts.listeners if e.unit not in settings.paths.app_units}
    if settings.second_port in owners:
        return f"{owners[settings.second_port]} uses port {settings.second_port}", ""
    if settings.restarts != "auto":
        return "", ""
    if facts.state_file:
        shared = f"two instances would share the app's files, such as {facts.state_file}"
        return f"{shared} (move them to one of app_folders, or {INSIST})", ""
    available = facts.available_mb + draining.mb
    shortage = f"{{}} MB of memory are needed, and {available} MB are available"
    start = active.start_mb or min(active.mb, START_MB)
    if available < (needed := start * 5 // 4 + RESERVE_MB):
        return shortage.format(needed), ""
    if facts.log_file:
        shared = f"two instances would share the log file {facts.log_file}"
        return "", f"{shared} (log to the console instead, or {INSIST})"
    # The new JVM grows as large as the old one. While that drains, either may grow further.
    may_hand_over = settings.handover and settings.linger is None and store == "sticky"
    hands_over = may_hand_over and active.can_share and not active.reason_to_stay
    needed += max(0, active.mb - start) + (0 if hands_over else heap_mb(settings, facts.memory_mb))
    drains = {active.store, store} != {"clustered"}
    return "", shortage.format(needed) if drains and available < needed else ""


def reason_to_stop_first(settings: Settings, facts: HostFacts) -> str:
    """Return why a server's old app can't run next to the new one; "" if it can."""
    if settings.migrations == "breaking":
        return 'migrations is "breaking"'
    if settings.restarts == "side_by_side":
        return ""
    if settings.restarts == "in_place":
        return 'restarts is "in_place"'
    needed = min(max(each.mb for each in facts.old_apps.values()), START_MB) * 5 // 4 + RESERVE_MB
    if facts.available_mb >= needed or facts.active:
        return ""
    return f"{needed} MB of memory are needed, and {facts.available_mb} MB are available"
