"""pyinfra's configuration for this kit."""

import atexit
import gc
import sys
from functools import partial

# Re-enable the bytecode cache, which pyinfra disables. Without it, every command would compile the
# whole kit again.
sys.dont_write_bytecode = bool(sys.flags.dont_write_bytecode)

# Collect garbage less often, and not at exit. Scanning the imported modules would take a tenth of
# the time of a short command.
gc.set_threshold(100_000)
atexit.register(gc.freeze)

from session_cluster.shared.startup.own_modules import hide_own_modules, show_own_modules

hide_own_modules()

from pyinfra import config, logger, state

from roles.engine.known_secrets import masked_failure
from roles.engine.masked_output import mask_failures, print_exception
from roles.engine.pyinfra_internals import (
    accept_any_text,
    after_connecting,
    before_connecting,
    cache_calculations,
    replace_exception_output,
)
from roles.engine.steps.failures import (
    keep_unreached_hosts,
    prepare_shell_connections,
    stop_at_failures,
)
from roles.engine.steps.interruption import handle_interruptions
from session_cluster.commands.retire.steps import retirement_of
from session_cluster.shared.output.quiet_run import is_shown_to_user, replace_output
from session_cluster.shared.output.shell_run import report_failures
from session_cluster.shared.output.transcribing import Transcriber
from session_cluster.shared.startup.inputs import replace_pyinfra_readers, validate_cluster
from session_cluster.shared.startup.invocation import (
    is_quiet,
    kit_command,
    limit,
    needs_all_hosts,
    only_reads,
    only_retires,
    opening_rollout,
    refuse_unread_data,
    refuse_unsafe_invocation,
    runs_kit_script,
    runs_own_code,
    runs_shell_command,
)
from session_cluster.shared.startup.own_roles import admit_own_roles
from session_cluster.shared.startup.selection import select_hosts, warn_before_shell_command

RUN_AGAIN = "Finished steps stay in effect: run the same deploy again to continue."
# A host that fails ends the run before the next operation.
config.FAIL_PERCENT = 0

mask_failures()
replace_exception_output(masked_failure, print_exception)
refuse_unsafe_invocation()
replace_pyinfra_readers()
accept_any_text()
cache_calculations()
if runs_shell_command():
    prepare_shell_connections(state)
    before_connecting(state, partial(warn_before_shell_command, state))
    report_failures(state)
elif only_reads():
    keep_unreached_hosts(state, validate=validate_cluster)
elif only_retires():
    refuse_unread_data()
    stop_at_failures(state, validate=retirement_of)
else:
    stop_at_failures(state, validate=validate_cluster if runs_kit_script() else None)
before_connecting(state, partial(select_hosts, state, limit(), needs_all_hosts()))
handle_interruptions(state, RUN_AGAIN if runs_kit_script() else "")
logger.addFilter(Transcriber(state))
if is_quiet() and only_reads():
    logger.addFilter(is_shown_to_user)
elif is_quiet():
    replace_output(state, kit_command())
if rollout := opening_rollout():
    # Other commands needn't wait for this import.
    from session_cluster.early_facts import request_facts

    after_connecting(state, partial(request_facts, state, rollout))
# Inventories and group_data may import the operator's modules.
show_own_modules()
admit_own_roles()
if not runs_own_code():
    before_connecting(state, hide_own_modules)
