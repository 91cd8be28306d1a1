"""Steps for every host: the preflight checks and the packages."""

from collections.abc import Sequence
from functools import partial

from pyinfra import logger
from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.state import State, StateStage
from pyinfra.context import host
from pyinfra.operations import apt

from roles.app.java import choose_java, java_error
from roles.connection.transport import send_files_by_scp, transport_of
from roles.engine.changes import Commands, change, refuse, run_step, step, steps
from roles.engine.member import Member
from roles.engine.scripts import BUSY_TIMEOUT, ScriptResult
from roles.errors import RefusedError
from roles.firewall.plan import has_firewall, lockout_error
from roles.hosts.packages import packages
from roles.hosts.preflight import needs_own_address, preflight_error, untested
from roles.network.addresses import address_error
from roles.redis.preflight import moved_redis
from roles.redis.sentinel.order import departed_primary, replication_error
from roles.redis.tls.plan import tls_mismatch
from roles.run.run import Run
from roles.version import HOST_FORMAT
from roles.virtual_ip.plan import address_in_use

HELD = "held "
# Limit for refreshing the package lists, without the wait for other processes, in seconds.
FETCH_TIMEOUT = 600


def _fetch(host: Host, run: Run, lock_timeout: int) -> tuple[ScriptResult, str | None]:
    """Run package_lists.sh; also return the process whose lock has blocked it, if any."""
    result = change(
        run,
        host,
        "package_lists",
        {"lock_timeout": str(lock_timeout)},
        timeout=BUSY_TIMEOUT + lock_timeout + FETCH_TIMEOUT,
    )
    held = [line.removeprefix(HELD) for line in result.lines if line.startswith(HELD)]
    return result, held[0] if held else None


def refresh(state: State, host: Host, run: Run) -> bool:
    """Refresh the package lists; wait for other processes that use apt or dpkg.

    A failed download is no failure: the existing lists may have the missing packages.
    """
    lock_timeout = run.cluster.settings.apt_lock_timeout
    result, holder = _fetch(host, run, 0)
    if holder:
        host.log(f"waiting up to {lock_timeout} s for {holder}")
        result, holder = _fetch(host, run, lock_timeout)
    if holder:
        message = (
            f"gave up after {lock_timeout} s waiting for {holder}: nothing was installed. Deploy "
            "again when that process has ended, or raise apt_lock_timeout."
        )
        host.log_styled(message, fg="red", log_func=logger.error)
    elif not result.succeeded:
        host.log_styled("\n".join(result.lines), fg="red", log_func=logger.error)
    elif result.lines:
        message = "some package lists could not be refreshed; using the existing ones:"
        lines = [message, *(f"    {line}" for line in result.lines)]
        host.log_styled("\n".join(lines), fg="yellow", log_func=logger.warning)
    return result.succeeded


@step("Check that each host can take its role")
def check_host(run: Run, member: Member) -> Commands:
    """Refuse a host that can't take its roles."""
    survey = run.readings.survey(member)
    if survey.lacks_sftp:
        send_files_by_scp(run.host(member))
    upload = None if run.decision.release in survey.whole else run.decision.artifact
    reason = preflight_error(run.cluster, member, survey, upload) or _java_error(run, member)
    if run.needs_update(member):
        # Imported here because the HTTP client loads slowly, and most runs restart no server.
        from roles.visits.forwarding import forwarding_refusal

        transport, port = transport_of(run.host(member)), run.cluster.settings.app_port
        reason = reason or forwarding_refusal(transport, member.address, port)
    if run.work != "rollback":
        reason = reason or moved_redis(run.cluster, member, survey)
        reason = reason or lockout_error(run.cluster, member, survey)
        reason = reason or _replication_error(run, member)
        if member in run.cluster.lb:
            reason = reason or address_in_use(
                run.cluster, [run.readings.survey(lb) for lb in run.cluster.lb]
            )
    else:
        reason = reason or tls_mismatch(run.cluster, member, survey)
    if reason and host.state.current_stage != StateStage.Execute:
        raise RefusedError(f"{member.name}: {reason}")
    if reason:
        yield FunctionCommand(refuse, (reason,), {})


def _replication_error(run: Run, member: Member) -> str | None:
    if not run.cluster.replicates or not run.cluster.deploys_redis(member):
        return None
    primary = run.readings.redis_primary()
    survey = run.readings.survey
    addresses = [each.address for each in run.cluster.every_redis]
    departed = departed_primary(list(map(survey, run.cluster.redis)), addresses)
    return departed or replication_error(survey(member), primary.name, survey(primary))


def _java_error(run: Run, member: Member) -> str | None:
    # A rollback has no artifact: its release has already run on the host.
    jar = run.decision.artifact
    return java_error(run.cluster, member, run.readings.survey(member), jar) if jar else None


def _survey_again(state: State, host: Host, run: Run, member: Member) -> bool:
    run.readings.forget_survey(member)
    reason = _java_error(run, member)
    return refuse(state, host, reason) if reason else True


def without_starting(command: str, units: Sequence[str]) -> str:
    """Mask units while a command installs their packages; the roles start them later."""
    if not units:
        return command
    masked = f"--runtime --quiet {' '.join(units)}"
    return f"trap 'systemctl unmask {masked}' EXIT && systemctl mask {masked} && {{ {command}\n}}"


@step("Install the packages of each host's role")
def install_packages(run: Run, member: Member) -> Commands:
    """Install the missing packages of a host in one transaction."""
    survey = run.readings.survey(member)
    firewall = has_firewall(run.cluster, member, survey)
    java = choose_java(run.cluster.settings, survey, run.decision.artifact)
    missing = packages(run.cluster, member, survey.packages, firewall, java.package)
    if missing:
        lock_timeout = run.cluster.settings.apt_lock_timeout
        yield FunctionCommand(refresh, (run,), {})
        # These packages start their services before the deploy has configured them.
        services = {"nginx", run.paths.redis_server, run.paths.sentinel_service}
        units = [f"{name}.service" for name in missing if name in services]
        yield from steps(
            run,
            apt.packages._inner(
                packages=missing,
                no_recommends=True,
                # Another process may have started to use dpkg.
                extra_install_args=f"-o DPkg::Lock::Timeout={lock_timeout}",
            ),
            around=partial(without_starting, units=units),
        )
        # Later steps depend on installed versions, such as nginx's, and Java may only be known now.
        yield FunctionCommand(_survey_again, (run, member), {})


@step("Store the format of the hosts' state")
def mark_format(run: Run, member: Member) -> Commands:
    if run.readings.survey(member).host_format != HOST_FORMAT:
        yield FunctionCommand(run_step, (run, "mark_format", {"host_format": str(HOST_FORMAT)}), {})


def check(run: Run, member: Member) -> None:
    """Refuse a host that can't take its role; every host calls this."""
    if untested(survey := run.readings.survey(member)):
        host.log(f"{survey.system} {survey.system_version} is accepted, but untested")
    if not needs_own_address(run.cluster, member, survey) and (
        error := address_error(member, survey)
    ):
        host.log_styled(error, fg="yellow", log_func=logger.warning)
    check_host(run, member)
