"""Lets the hosts gather their facts while pyinfra still loads the command's script."""

from contextlib import suppress

import gevent
from pyinfra.api import State

from roles.engine.command import Command
from roles.engine.errors import RefusedError
from session_cluster.runs import run_of

# The script's imports block all greenlets, so facts.sh must be on its way by then. The wait costs
# nothing, because the hosts need longer for their facts than the control machine for the imports.
SENDING_SECONDS = 0.03


def request_facts(state: State, command: Command) -> None:
    # The script raises a refusal again when it calls `begin`.
    with suppress(RefusedError):
        run_of(state.inventory, command).start_reading()
        # Let the greenlets build their scripts first, which would use up the time.
        gevent.idle()
        gevent.sleep(SENDING_SECONDS)
