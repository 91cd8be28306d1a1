"""Installs the rules for a host's services, and describes them for the plan."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from enum import StrEnum

from pyinfra.api.command import FunctionCommand, PyinfraCommand

from roles.engine.declared_script import Script
from roles.engine.installed_files import InstalledFile, checksum, plain_files
from roles.engine.member import Member
from roles.engine.steps.changes import (
    TRIAL_TIMEOUT,
    Commands,
    on_trial,
    script_step,
    step,
)
from session_cluster.features.firewall.facts import CLOSING_RULE, FoundFirewall
from session_cluster.features.firewall.files import (
    NOT_ENABLED,
    firewall_table,
    port_filter_files,
    render_closings,
    render_rules,
)
from session_cluster.features.firewall.paths import FirewallPaths
from session_cluster.features.firewall.plan import (
    Service,
    blocked_services,
    bypassing_ports,
    enables_firewall,
    has_firewall,
    no_firewall_reason,
)
from session_cluster.features.firewall.port_filter import (
    apps_that_keep_redis_open,
    former_ports,
    private_ports,
)
from session_cluster.features.firewall.services import services_of
from session_cluster.shared.run.run import Run

CHOICE = 'Set firewall="on" to enable it anyway.'
FIREWALL_SCRIPT = Script(
    "session_cluster/features/firewall/scripts/firewall.sh",
    inputs="action rules trial table_text port_filter_text loader_text unit_text hook_text",
)


def announced_firewall(run: Run) -> list[str]:
    """Return messages about new firewalls, the services they block, and hosts that get none."""
    settings, new, blocked = run.settings, list[str](), list[str]()
    if settings.firewall == "off":
        return []
    open_hosts = defaultdict[str, list[str]](list)
    for member in run.members:
        facts, services = run.facts(member), services_of(run.cluster, member)
        if not enables_firewall(settings, services, facts):
            open_hosts[no_firewall_reason(settings, services, facts) or ""].append(member.name)
        elif facts.firewall.files is None:
            new.append(member.name)
            blocked += [
                f"The firewall will block {service} on {member.name}: to allow it, add it to "
                "firewall_open."
                for service in blocked_services(settings, services, facts)
            ]
            blocked += [
                f"The firewall can't close port {port} on {member.name}, because a container "
                "publishes it: to close it, publish it on 127.0.0.1 only."
                for port in bypassing_ports(settings, facts)
            ]
    ssh = " and ".join(settings.ssh_allow) or "anywhere"
    enabled = (
        f"New firewall on {', '.join(new)}: it allows only needed connections, and SSH from {ssh}."
    )
    return [
        *([enabled] if new else []),
        *blocked,
        *(
            f"No general firewall on {', '.join(names)}: {reason}. {CHOICE}"
            for reason, names in open_hosts.items()
        ),
        *_announced_port_filters(run),
    ]


def _announced_port_filters(run: Run) -> Iterator[str]:
    for member in run.members:
        facts = run.facts(member)
        if has_firewall(run.settings, services_of(run.cluster, member), facts):
            continue
        if ports := sorted(_final_ports(run, member) - facts.firewall.closed_ports):
            yield (
                f"The port filter on {member.name} closes {', '.join(map(str, ports))}, except to "
                "the site's hosts that connect there, and to those in firewall_open."
            )
        if run.cluster.redis_group.deploys(member) and (apps := apps_that_keep_redis_open(facts)):
            yield (
                f"Redis's ports on {member.name} stay open, because {' and '.join(apps)} uses that "
                "Redis and has no firewall rules there: deploy that app again, and then this one."
            )


class FirewallAction(StrEnum):
    """The actions of firewall.sh, which installs an app's rules.

    OPEN applies a change that can't lock anyone out, and is permanent at once. TRY applies a change
    on trial: the host reverts it unless the kit confirms it through a new SSH connection.
    """

    OPEN = "open"
    TRY = "try"


def _rules(
    run: Run, member: Member, services: Sequence[Service], closed: Collection[int]
) -> list[str]:
    """Return the app's rules for a host, or an empty list if the host needs none."""
    facts = run.facts(member)
    other_apps = facts.firewall.other_apps.values()
    # If other apps run on this host, write this app's rules file even if no firewall runs yet.
    # All apps on a host share one firewall. With firewall="auto", another app's deploy can enable
    # the firewall only after every app has a rules file.
    others_need_them = "closes" in other_apps or (run.settings.firewall != "off" and other_apps)
    if not (closed or has_firewall(run.settings, services, facts) or others_need_them):
        return []
    is_enabled = enables_firewall(run.settings, services, facts)
    return [
        *render_rules(run.settings, services, facts.firewall.ssh_ports, is_enabled),
        *render_closings(run.settings.app_name, closed),
    ]


def _final_ports(run: Run, member: Member) -> set[int]:
    """Return the ports that are closed after a deploy.

    The former ports are closed last, because the rollout may need them and no rule admits anyone.
    """
    facts = run.facts(member)
    return private_ports(run.cluster, member, facts) | former_ports(run.cluster, member, facts)


def rules_during_rollout(found: FoundFirewall, wanted: Sequence[str]) -> list[str]:
    """Return the rules that apply during the rollout: the installed rules plus the wanted ones."""
    if found.files is None:
        # A host without a general firewall gets it on trial, after the rollout.
        needs_rules = found.filter_files is not None or any(map(CLOSING_RULE.match, wanted))
        wanted = [NOT_ENABLED, *wanted[1:]] if wanted and needs_rules else []
    if set(wanted) <= set(found.rules):
        return list(found.rules)
    kept = [rule for rule in found.rules if rule not in wanted and not rule.startswith("#")]
    return [*wanted, *kept]


def _variables(action: FirewallAction, rules: Sequence[str]) -> dict[str, str]:
    texts = port_filter_files()
    return {
        "action": action,
        "rules": "".join(f"{rule}\n" for rule in rules),
        "trial": FirewallPaths.firewall_trial,
        "table_text": firewall_table(),
        "port_filter_text": texts[FirewallPaths.port_filter_table],
        "loader_text": texts[FirewallPaths.firewall_loader],
        "unit_text": texts[FirewallPaths.firewall_unit_file],
        "hook_text": texts[FirewallPaths.firewall_hook_file],
    }


def set_rules(run: Run, rules: Sequence[str]) -> PyinfraCommand:
    """Install rules without a trial, so they must not restrict SSH any further."""
    variables = _variables(FirewallAction.OPEN, rules)
    return script_step(run, FIREWALL_SCRIPT, variables, TRIAL_TIMEOUT)


def _try_rules(run: Run, rules: Sequence[str]) -> PyinfraCommand:
    return FunctionCommand(
        on_trial, (run, FIREWALL_SCRIPT, _variables(FirewallAction.TRY, rules)), {}
    )


def _has_current_filter_files(found: FoundFirewall) -> bool:
    return found.filter_files == checksum(*port_filter_files().values())


def _is_turned_off(run: Run, found: FoundFirewall) -> bool:
    return run.settings.firewall == "off" and found.filters_app and not found.is_used_by_others


def _wanted_before_rollout(run: Run, member: Member, services: Sequence[Service]) -> list[str]:
    facts = run.facts(member)
    # A rollback skips the check that a host's first rules admit the other hosts, so it adds none.
    may_close = not run.command.rolls_back or facts.firewall.filters_app
    closed = private_ports(run.cluster, member, facts) if may_close else set()
    return _rules(run, member, services, closed)


@step("Open the ports of the app and of Redis only to the site's hosts")
def prepare_ports(run: Run, member: Member, services: Sequence[Service]) -> Commands:
    """Add the new rules before the rollout; `install_final_rules` removes obsolete ones later.

    This step also removes what the app has enabled if the firewall is now off.
    """
    facts = run.facts(member)
    found, wanted = facts.firewall, _wanted_before_rollout(run, member, services)
    during = rules_during_rollout(found, wanted)
    has_filter_only = found.files is None and found.closed_ports
    is_filter_damaged = has_filter_only and not (
        found.is_loaded and _has_current_filter_files(found)
    )
    if _is_turned_off(run, found):
        yield set_rules(run, wanted)
    elif during != list(found.rules) or is_filter_damaged:
        yield set_rules(run, during)


def install_final_rules(run: Run, member: Member) -> Commands:
    """Install the final rules. The host reverts them if the kit can no longer connect by SSH."""
    facts, services = run.facts(member), services_of(run.cluster, member)
    found, wanted = facts.firewall, _rules(run, member, services, _final_ports(run, member))
    during = rules_during_rollout(found, _wanted_before_rollout(run, member, services))
    if has_firewall(run.settings, services, facts):
        has_files = found.files == checksum(firewall_table()) and _has_current_filter_files(found)
        if not (during == wanted and found.is_loaded and has_files):
            yield _try_rules(run, wanted)
    elif during != wanted and not _is_turned_off(run, found):
        yield set_rules(run, wanted)


def installed_files(run: Run, member: Member) -> list[InstalledFile]:
    services, closed = services_of(run.cluster, member), _final_ports(run, member)
    if not (rules := _rules(run, member, services, closed)):
        return []
    texts = {run.settings.paths.firewall_rules: "".join(f"{rule}\n" for rule in rules)}
    is_general = has_firewall(run.settings, services, run.facts(member))
    if is_general:
        texts[FirewallPaths.firewall_table] = firewall_table()
    if is_general or closed:
        texts |= port_filter_files()
    return plain_files(texts)
