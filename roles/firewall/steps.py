"""The firewall: new hosts are allowed before the rolling restart, removed ones blocked after it."""

from collections import defaultdict
from collections.abc import Sequence
from enum import StrEnum

from pyinfra.api.command import FunctionCommand, PyinfraCommand
from pyinfra.api.host import Host
from pyinfra.api.state import State, StateStage

from roles.engine.changes import (
    TRIAL_SECONDS,
    Commands,
    change,
    confirm,
    run_step,
    show,
    step,
    trial_place,
)
from roles.engine.member import Member
from roles.engine.placed_files import PlacedFile, plain
from roles.engine.scripts import BUSY_TIMEOUT
from roles.firewall.facts import FoundFirewall
from roles.firewall.files import firewall_sum, render_rules, shared_firewall_files
from roles.firewall.paths import FirewallPaths
from roles.firewall.plan import (
    asks_for_firewall,
    blocked_services,
    has_firewall,
    no_firewall_reason,
)
from roles.run.run import Run

CHOICES = 'Set firewall="on" to enable it anyway, or "off" to hide this message.'
FIREWALL_TRIAL = trial_place("firewall")
# It may wait for a step of its own app, and for another app's step and trial.
LOAD_TIMEOUT = 2 * BUSY_TIMEOUT + 2 * TRIAL_SECONDS


def announced_firewall(run: Run) -> list[str]:
    """Report the hosts that get a firewall, what it blocks there, and why others get none."""
    cluster, new, blocked = run.cluster, list[str](), list[str]()
    if run.work != "deploy" or cluster.settings.firewall == "off":
        return []
    open_hosts = defaultdict[str, list[str]](list)
    for member in cluster.members:
        survey = run.readings.survey(member)
        if not asks_for_firewall(cluster, member, survey):
            open_hosts[no_firewall_reason(cluster, member, survey) or ""].append(member.name)
        elif survey.firewall.files is None:
            new.append(member.name)
            blocked += [
                f"The firewall will block {service} on {member.name}: to allow it, add it to "
                "firewall_open."
                for service in blocked_services(cluster, member, survey)
            ]
    ssh = " and ".join(cluster.settings.ssh_allow) or "anywhere"
    enabled = (
        f"New firewall on {', '.join(new)}: it allows only needed connections, and SSH from {ssh}."
    )
    return [
        *([enabled] if new else []),
        *blocked,
        *(
            f"No firewall on {', '.join(names)}: {reason}. {CHOICES}"
            for reason, names in open_hosts.items()
        ),
    ]


class FirewallAction(StrEnum):
    """The actions of firewall.sh: install an app's rules for good, or on trial."""

    OPEN = "open"
    TRY = "try"


def _rules(run: Run, member: Member) -> list[str]:
    """Return the app's rules for a host; none if they aren't needed.

    They are needed without a firewall too if there are other apps on the host: these enable theirs
    only once they know the connections of all apps.
    """
    survey = run.readings.survey(member)
    others_need_them = run.cluster.settings.firewall != "off" and survey.firewall.beside
    if not (has_firewall(run.cluster, member, survey) or others_need_them):
        return []
    asks = asks_for_firewall(run.cluster, member, survey)
    return render_rules(run.cluster, member, survey.firewall.ssh_ports, asks)


def rules_during(found: FoundFirewall, wanted: Sequence[str]) -> list[str]:
    """Return the rules during the restarts: the old ones, plus those for new hosts.

    Without a firewall they stay as they are, because every connection is allowed.
    """
    if found.files is None or set(wanted) <= set(found.rules):
        return list(found.rules)
    kept = [rule for rule in found.rules if rule not in wanted and not rule.startswith("#")]
    return [*wanted, *kept]


def _variables(run: Run, action: FirewallAction, rules: Sequence[str]) -> dict[str, str]:
    texts = shared_firewall_files()
    return {
        "action": action,
        "rules": "".join(f"{rule}\n" for rule in rules),
        "trial": FIREWALL_TRIAL,
        "trial_seconds": str(TRIAL_SECONDS),
        "table_text": texts[FirewallPaths.firewall_table],
        "loader_text": texts[FirewallPaths.firewall_loader],
        "unit_text": texts[FirewallPaths.firewall_unit_file],
        "hook_text": texts[FirewallPaths.firewall_hook_file],
    }


def _open(run: Run, rules: Sequence[str]) -> PyinfraCommand:
    variables = _variables(run, FirewallAction.OPEN, rules)
    return FunctionCommand(run_step, (run, "firewall", variables, LOAD_TIMEOUT), {})


def _try(state: State, host: Host, run: Run, rules: Sequence[str]) -> bool:
    variables = _variables(run, FirewallAction.TRY, rules)
    tried = change(run, host, "firewall", variables, LOAD_TIMEOUT)
    return show(host, confirm(run, host, FIREWALL_TRIAL) if tried.succeeded else tried)


@step("Open the firewall to new hosts")
def let_in(run: Run, member: Member) -> Commands:
    """Allow new hosts; removed ones are blocked later.

    A firewall that no app uses any more is removed here.
    """
    survey = run.readings.survey(member)
    found, wanted = survey.firewall, _rules(run, member)
    if found.files is not None and not has_firewall(run.cluster, member, survey):
        yield _open(run, wanted)
    elif (during := rules_during(found, wanted)) != list(found.rules):
        yield _open(run, during)


def _previous_release_needs_redis(run: Run) -> bool:
    """Return whether only a previous release, which keeps its visitors, needs Redis."""

    def has_such_slot(server: Member) -> bool:
        return any(slot.store == "clustered" for slot in run.readings.survey(server).slots)

    if run.cluster.settings.uses_redis:
        return False
    if run.stage == StateStage.Execute:
        # The rollout may have ended them.
        for server in filter(has_such_slot, run.cluster.app):
            run.readings.refresh(server)
    return any(map(has_such_slot, run.cluster.app))


@step("Close the firewall to all other hosts")
def shut_out(run: Run, member: Member) -> Commands:
    """Block all other connections; the host reverts that if the kit can't connect any more."""
    if member in run.cluster.redis and _previous_release_needs_redis(run):
        return
    survey = run.readings.survey(member)
    found, wanted = survey.firewall, _rules(run, member)
    is_settled = rules_during(found, wanted) == wanted
    if has_firewall(run.cluster, member, survey):
        if not (is_settled and found.is_loaded and found.files == firewall_sum()):
            yield FunctionCommand(_try, (run, wanted), {})
    elif found.files is None and not is_settled:
        yield _open(run, wanted)


def placed_files(run: Run, member: Member) -> list[PlacedFile]:
    """Return the host's firewall files after the run."""
    if not (rules := _rules(run, member)):
        return []
    texts = {run.paths.firewall_rules: "".join(f"{rule}\n" for rule in rules)}
    if has_firewall(run.cluster, member, run.readings.survey(member)):
        texts |= shared_firewall_files()
    return [PlacedFile(path, text, plain) for path, text in texts.items()]
