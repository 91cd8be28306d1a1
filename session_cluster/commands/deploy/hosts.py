"""The steps for hosts of every role: preflight checks and packages."""

from collections.abc import Collection, Iterable, Iterator

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State, StateStage

from roles.app import steps as app
from roles.app.java import (
    DEFAULT_PACKAGE,
    choose_java,
    java_error,
    missing_libraries,
    unavailable_java_error,
)
from roles.engine.agent import PYTHON_PACKAGE
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.pyinfra_internals import send_files_by_scp, transport_of
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.once import once
from roles.lb import steps as nginx
from roles.redis import steps as redis
from roles.redis.tls_plan import tls_mismatch
from roles.system import steps as system
from roles.system.addresses import address_error
from roles.system.entries import has_run
from roles.system.preflight import untested
from session_cluster.commands.deploy.app_user import app_user_error
from session_cluster.commands.deploy.outdated_jvms import outdated_jvm_error
from session_cluster.commands.deploy.preflight import (
    needs_own_address,
    ownership_errors,
    preflight_errors,
)
from session_cluster.commands.deploy.redis_moves import redis_move_error, rollback_move_error
from session_cluster.features.adoption.state import adoption_errors
from session_cluster.features.certificates.facts import PACKAGES as CERTIFICATE_PACKAGES
from session_cluster.features.firewall import steps as firewall
from session_cluster.features.virtual_ip import steps as virtual_ip
from session_cluster.features.virtual_ip.facts import PACKAGES as VIRTUAL_IP_PACKAGES
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.public_links import added_links_error
from session_cluster.shared.comparison.guards import destruction_error
from session_cluster.shared.run.accepted_before import accepted_before
from session_cluster.shared.run.run import Run


@once
def _forwarding_error(server: tuple[Run, Member]) -> str | None:
    """Return an error message if an app server's sshd refuses port forwarding.

    Several greenlets may need the result at the same time. `@once` makes them share one test per
    server, because paramiko mixes up the errors of SSH channels that are opened concurrently.
    """
    # Import lazily, because the HTTP client is slow to load. This check is needed only if an app
    # server will be restarted.
    from session_cluster.shared.visits.forwarding import forwarding_refusal

    run, member = server
    return forwarding_refusal(transport_of(run.host(member)), member.address, run.settings.app_port)


def _host_errors(run: Run, member: Member) -> list[str]:
    """Return all reasons why the command can't proceed on a host."""
    cluster, facts = run.cluster, run.facts(member)
    if member == run.members[0] and (error := destruction_error(run)):
        return [error]
    profile = run.decision.profile
    if not run.settings.allow_session_loss and (outdated := outdated_jvm_error(facts, profile)):
        return [outdated]
    if not run.command.revision:
        # The command being run installs no release or settings. It does rewrite files of the app
        # and of nginx, so check only that the kit is allowed to overwrite them.
        return [*ownership_errors(cluster, member, facts), *adoption_errors(run, member)]
    upload = None if run.decision.release in facts.whole else run.decision.artifact
    reasons = [*preflight_errors(cluster, member, facts, upload), _java_error(run, member)]
    if not run.command.rolls_back:
        reasons.append(virtual_ip.preflight_error(run, member))
        reasons += firewall.preflight_errors(run, member)
    if run.command.installs_jar and member == run.members[0]:
        reasons.append(added_links_error(cluster, run.facts, lambda: accepted_before(run)))
    reasons += adoption_errors(run, member)
    if member in cluster.app:
        reasons.append(app.login_shell_error(run, member))
    if run.needs_update(member):
        reasons.append(_forwarding_error((run, member)))
    if not run.command.rolls_back:
        reasons.append(app_user_error((run, member)))
        reasons.append(redis_move_error(cluster, member, run.facts))
        reasons.append(run.redis.replication_error(member))
    else:
        reasons.append(tls_mismatch(run.redis.group, member, facts))
        reasons.append(rollback_move_error(cluster, member, run.facts, run.decision.kept_revision))
    return list(filter(None, reasons))


@once
def preflight_refusal(run: Run) -> str:
    """Return the preflight errors of all hosts as one message, or "" if there are none.

    pyinfra stops planning at the first RefusedError. If each host raised a separate error, the user
    would see the problems of only one host.
    """
    lines = (f"{each.name}: {reason}" for each in run.members for reason in _host_errors(run, each))
    return "\n".join(lines)


@step("Check that each host can take its role")
def check_host(run: Run, member: Member) -> Commands:
    if run.facts(member).lacks_sftp:
        send_files_by_scp(run.host(member))
    reasons = _host_errors(run, member)
    if reasons and host.state.current_stage != StateStage.Execute:
        raise RefusedError(preflight_refusal(run))
    if reasons:
        yield FunctionCommand(refuse, ("\n".join(reasons),), {})


def _java_error(run: Run, member: Member) -> str | None:
    # A rollback has no JAR to check (`artifact` is None), because it restores a release that has
    # already run.
    jar = run.decision.artifact
    if jar is None or member not in run.cluster.app:
        return None
    return java_error(run.settings, run.facts(member), jar)


def _read_facts_again(state: State, host: Host, run: Run, member: Member) -> bool:
    run.forget(member)
    reason = _java_error(run, member)
    return refuse(state, host, reason) if reason else True


def check(run: Run, member: Member) -> None:
    """Run the preflight checks for a host, and log warnings about its system and address."""
    if destruction := destruction_error(run):
        raise RefusedError(destruction)
    if untested(facts := run.facts(member)):
        host.log(f"{facts.system} {facts.system_version} is accepted, but untested")
    if not needs_own_address(run.cluster, member, facts) and (
        error := address_error(member, facts)
    ):
        host.log_styled(error, fg="yellow", log_func=logger.warning)
    # A failed check must leave no files on a host that is new to the kit. With -y (no confirmation
    # prompt), `check_host` runs only after the deploy lock's files are created. So check a new host
    # immediately.
    if not has_run(run.paths, facts.entries) and _host_errors(run, member):
        raise RefusedError(preflight_refusal(run))
    # Other hosts can wait for this step. If the step fails under the deploy lock, the kit records
    # the failure in a report and in the audit log.
    check_host(run, member)


def announced_libraries(run: Run) -> Iterator[str]:
    """Yield the plan's messages about libraries that a running app's Java has lacked so far."""
    if not (run.command.installs_jar or run.command.rolls_back):
        return
    for server in run.cluster.app:
        facts = run.facts(server)
        if not facts.running_java or not (missing := missing_libraries(run.settings, facts)):
            continue
        yield (
            f"{server.name} gets {', '.join(missing)}, with which Java draws text, prints and "
            "plays sound."
        )
        if not run.needs_update(server):
            yield (
                "This run doesn't restart the app. A JVM that has already missed such a library "
                "keeps failing until the next release: a new release_label is enough."
            )


def missing_packages(
    cluster: Cluster,
    member: Member,
    installed: Collection[str],
    more: Iterable[str] = (),
    java: str = "",
) -> list[str]:
    """Return the missing packages for a host's roles and features, and those in `more`."""
    settings, group = cluster.settings, cluster.redis_group
    needed = [*system.PACKAGES, *more]
    if member in cluster.lb:
        needed += CERTIFICATE_PACKAGES.get(settings.tls, ())
        needed += VIRTUAL_IP_PACKAGES if settings.virtual_ip else ()
        needed += nginx.PACKAGES
    if member in cluster.app:
        needed += app.packages(settings, java)
    if group.deploys(member):
        needed += redis.packages(group)
    if cluster.uses_external_redis(member):
        needed += redis.CLIENT_PACKAGES
    if member in cluster.redis or settings.metrics_folder:
        needed.append(PYTHON_PACKAGE)
    if not set(installed).intersection(system.TIME_PACKAGES):
        needed.append(system.TIME_PACKAGES[0])
    return [name for name in dict.fromkeys(needed) if name not in installed]


@step("Install the packages of each host's role")
def install_packages(run: Run, member: Member) -> Commands:
    facts = run.facts(member)
    more = missing_libraries(run.settings, facts) if member in run.cluster.app else []
    java = choose_java(run.settings, facts, run.decision.artifact)
    if missing := missing_packages(run.cluster, member, facts.packages, more, java.package):
        services = ("nginx", redis.SERVER_PACKAGE, redis.SENTINEL_PACKAGE)
        may_lack = java.package in missing and java.package != DEFAULT_PACKAGE
        messages = {java.package: unavailable_java_error(java.package, facts)} if may_lack else {}
        yield from system.install(run, missing, services, messages)
        # Gather the host's facts again, because later steps need the installed versions of packages
        # such as nginx. Also repeat the Java check, as Java's version may have been unknown before
        # the installation.
        yield FunctionCommand(_read_facts_again, (run, member), {})


@step("Install Python")
def install_python(run: Run, member: Member) -> Commands:
    """Install Python, which may be missing on a host that a previous kit version deployed.

    This step is for commands that don't call `install_packages`.
    """
    if PYTHON_PACKAGE in missing_packages(run.cluster, member, run.facts(member).packages):
        yield from system.install(run, [PYTHON_PACKAGE], ())
