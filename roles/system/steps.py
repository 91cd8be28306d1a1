"""The deploy steps for every host.

They install packages, configure needrestart, and record the format version of the kit's state.
"""

from collections.abc import Collection, Mapping, Sequence
from io import StringIO
from shlex import quote

from pyinfra import logger
from pyinfra.api import FunctionCommand, Host, State
from pyinfra.operations import apt, files

from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.declared_script import Script
from roles.engine.facts import lines_after
from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.pyinfra_internals import commands_of
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import Commands, change, script_step, step, steps, under_lock
from roles.engine.steps.run import RoleRun
from roles.engine.templates import render
from roles.engine.version import HOST_FORMAT
from roles.system.facts import SystemFacts
from roles.system.settings import SystemSettings

HELD = "held "
# The timeout in seconds for refreshing apt's package lists, excluding the wait for locks.
FETCH_TIMEOUT = 600
PACKAGES = ("iproute2", "procps", "logrotate")
# The packages that can synchronize the clock. A host needs only one of them. The app servers'
# clocks must agree, because each server uses its own clock to decide when a session expires.
TIME_PACKAGES = ("systemd-timesyncd", "chrony", "ntpsec", "ntp", "openntpd")
SystemRun = RoleRun[SystemSettings, SystemFacts]
PACKAGE_LISTS_SCRIPT = Script("roles/system/scripts/package_lists.sh", inputs="lock_timeout")
MARK_FORMAT_SCRIPT = Script("roles/system/scripts/mark_format.sh", inputs="host_format")


def exclude_from_needrestart(run: SystemRun, member: Member, services: Sequence[str]) -> None:
    """Keep needrestart from restarting the site's services.

    On Ubuntu, needrestart automatically restarts the affected services after a package update. The
    configuration file is written even on a host without needrestart, because needrestart may be
    installed later.
    """
    text = render("needrestart/conf.d/session-cluster.conf.j2", services=services)
    under_lock(
        name="Keep needrestart from restarting the site's services",
        run=run,
        is_due=lambda: run.facts(member).needrestart != checksum(text),
        prepare=files.put,
        src=StringIO(text),
        dest=run.settings.paths.needrestart_file,
        mode="644",
    )


def _fetch(host: Host, run: SystemRun, lock_timeout: int) -> tuple[ScriptResult, str | None]:
    """Run package_lists.sh; return its result, and the process that holds an apt lock, if any."""
    timeout = BUSY_TIMEOUT + lock_timeout + FETCH_TIMEOUT
    result = change(run, host, PACKAGE_LISTS_SCRIPT, {"lock_timeout": str(lock_timeout)}, timeout)
    return result, next(iter(lines_after(HELD, result.lines)), None)


def refresh(state: State, host: Host, run: SystemRun) -> bool:
    """Refresh the package lists; wait for other processes that use apt or dpkg.

    A failed download only causes a warning, because the existing lists may have the packages.
    """
    lock_timeout = run.settings.apt_lock_timeout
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


def without_starting(command: str, units: Sequence[str]) -> str:
    """Wrap an installation command so that `units` are masked and can't start while it runs."""
    if not units:
        return command
    masked = f"--runtime --quiet {' '.join(units)}"
    return f"trap 'systemctl unmask {masked}' EXIT && systemctl mask {masked} && {{ {command}\n}}"


def explaining(command: str, if_unavailable: Mapping[str, str]) -> str:
    """Wrap an installation command, so that it prints the message of a package that apt lacks."""
    for package, message in if_unavailable.items():
        is_offered = f"LC_ALL=C apt-cache policy {quote(package)} | grep -q 'Candidate: [0-9]'"
        command = f"{{ {command}\n}} || {{ {is_offered} || echo {quote(message)} >&2; false; }}"
    return command


def install(
    run: SystemRun,
    packages: list[str],
    services: Collection[str],
    if_unavailable: Mapping[str, str] | None = None,
) -> Commands:
    """Install packages in one transaction, without starting the still unconfigured `services`."""
    units = [f"{name}.service" for name in packages if name in services]
    yield FunctionCommand(refresh, (run,), {})
    yield from steps(
        run,
        commands_of(
            apt.packages,
            packages=packages,
            no_recommends=True,
            # Wait for dpkg's lock, which another process may have taken since `refresh` ended.
            extra_install_args=f"-o DPkg::Lock::Timeout={run.settings.apt_lock_timeout}",
        ),
        around=lambda command: without_starting(explaining(command, if_unavailable or {}), units),
    )


@step("Store the format of the hosts' state")
def mark_format(run: SystemRun, member: Member) -> Commands:
    if run.facts(member).host_format != HOST_FORMAT:
        yield script_step(run, MARK_FORMAT_SCRIPT, {"host_format": str(HOST_FORMAT)})
