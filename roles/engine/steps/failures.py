"""Handles unreachable and failed hosts: whether pyinfra stops, and which error the user sees."""

import logging
import sys
from collections.abc import Callable, Iterable
from functools import partial

from pyinfra import logger
from pyinfra.api import Host, Inventory
from pyinfra.api.exceptions import PyinfraError
from pyinfra.api.state import BaseStateCallback, State

from roles.engine.errors import RefusedError
from roles.engine.pyinfra_internals import (
    before_connecting,
    keep_failed_hosts,
    on_failed_hosts,
    replace_password_prompt,
    wrap_fail_hosts,
)
from roles.engine.ssh.connecting import (
    ADVICE,
    ConnectionErrors,
    refuse_unusable_logins,
)
from roles.engine.ssh.sudo import SudoPasswords, refuse_prompt, sudo_password

# A function that raises RefusedError if the inventory can't be deployed.
Validate = Callable[[Inventory], object]


class NoHostReached(BaseStateCallback):
    """Prints the connection errors if all hosts are unreachable.

    pyinfra then exits without calling `stop_run`, which normally reports these errors.
    """

    @staticmethod
    def host_connect_error(state: State, host: Host, error: Exception) -> None:
        """Print the advice for all hosts once the last of them has failed to connect."""
        hosts = [host for host in state.inventory if state.is_host_in_limit(host)]
        if hosts == _unreached(hosts):
            logger.error(_advice(hosts))


def can_ask() -> bool:
    return sys.stdin is not None and sys.stdin.isatty()


def _unreached(hosts: Iterable[Host]) -> list[Host]:
    return [host for host in hosts if ADVICE in host.connector_data]


def _advice(hosts: Iterable[Host]) -> str:
    advice = (host.connector_data[ADVICE] for host in hosts)
    return " ".join(["Nothing was changed.", *advice])


def _sudo_passwords(state: State) -> dict[str, str | None]:
    hosts = filter(state.is_host_in_limit, state.inventory)
    return {host.name: sudo_password(host.name, host.data.dict()) for host in hosts}


def disable_retries(state: State) -> None:
    """Disable pyinfra's --retry option, because it isn't safe to repeat a failed step.

    A failed step has already rolled its servers back. A retry would roll the servers back again, to
    an even older release.
    """
    if state.config.RETRY:
        state.config.RETRY = 0
        logger.warning("--retry is ignored: after a failure, run the whole deploy again.")


def _watch_connections(
    state: State, validate: Validate | None, *watchers: BaseStateCallback
) -> None:
    def prepare() -> None:
        # Keep paramiko from printing a traceback for each of its exceptions.
        logging.getLogger("paramiko").addHandler(logging.NullHandler())
        # Disable pyinfra's prompts if one of the kit's scripts is running, or if there is no
        # terminal. `validate` is set only for the kit's scripts.
        if validate or not can_ask():
            # Register `stop_run` even if `stop_at_failures` has already done so. Without -y,
            # pyinfra has meanwhile replaced that handler with its "continue?" prompt.
            on_failed_hosts(state, stop_run)
            replace_password_prompt(refuse_prompt)
        passwords = SudoPasswords(_sudo_passwords(state))
        for watcher in (ConnectionErrors(), passwords, *watchers):
            state.add_callback_handler(watcher)
        refuse_unusable_logins(state)
        if validate:
            disable_retries(state)
            validate(state.inventory)

    before_connecting(state, prepare)


def stop_run(state: State) -> bool:
    """Stop the run by raising a RefusedError that names the failed or unreachable hosts."""
    failed = sorted(state.failed_hosts, key=lambda host: str(host.name))
    if unreached := _unreached(failed):
        names = ",".join(host.name for host in unreached)
        raise RefusedError(
            f"{_advice(unreached)} To deploy without unreachable hosts, add --data without={names}."
        )
    raise _stopped(state)


def _stopped(state: State) -> RefusedError:
    names = ", ".join(sorted(host.name for host in state.failed_hosts))
    return RefusedError(f"The run stopped at {names}, for the reason above.")


def _fail_hosts_by_name(state: State, fail_hosts: Callable[[], None]) -> None:
    """Call `fail_hosts`, and replace "No hosts remaining!" with an error that names the hosts."""
    try:
        fail_hosts()
    except PyinfraError:
        if state.active_hosts:
            raise
        raise _stopped(state) from None


def stop_at_failures(state: State, validate: Validate | None = None) -> None:
    """Make pyinfra stop as soon as a host fails, instead of asking whether to continue.

    `validate` checks the inventory before any host is connected. Raises RefusedError if a host has
    already failed.
    """
    on_failed_hosts(state, stop_run)
    if not state.initialised:
        wrap_fail_hosts(state, partial(_fail_hosts_by_name, state))
        _watch_connections(state, validate, NoHostReached())
    elif state.failed_hosts:
        stop_run(state)


def keep_unreached_hosts(state: State, validate: Validate) -> None:
    """Keep unreachable hosts in the run, so that a read-only command can report on them.

    `validate` checks the inventory before any host is connected.
    """
    keep_failed_hosts(state)
    _watch_connections(state, validate)


def prepare_shell_connections(state: State) -> None:
    """Prepare the SSH connections for an ad hoc shell command.

    Unlike `stop_at_failures`, this function leaves it to the caller to report failed hosts.
    """
    _watch_connections(state, None)
