"""Creates the `Run`, the state of one execution of a script such as deploy.py."""

from functools import cache, partial
from pathlib import Path

from gevent import spawn
from pyinfra import host
from pyinfra.api import Inventory

from roles.engine.command import Command
from roles.engine.member import Member
from roles.engine.ssh.connecting import refuse_other_connectors
from roles.engine.steps.failures import stop_at_failures
from session_cluster.shared.hooks.steps import after_deploy
from session_cluster.shared.reports.effect import store_effect
from session_cluster.shared.reports.steps import write_report
from session_cluster.shared.run.hosts import refuse_missing_config
from session_cluster.shared.run.run import Run
from session_cluster.shared.startup.invocation import refuse_unsafe_inclusion, typed_inventory


@cache
def run_of(hosts: Inventory, command: Command) -> Run:
    """Return the `Run` that all hosts of the inventory share, creating it on the first call."""
    stop_at_failures(hosts.state)
    run = Run(hosts, command)
    run.project_folder = Path(typed_inventory()).absolute().parent
    # Ask Git early: the project may change during the run, and Ctrl-C shouldn't wait for Git.
    run.at_begin.append(partial(spawn, run.commit))
    run.at_begin.append(run.redis_history.follow_running_slots)
    run.at_end += [partial(each, run) for each in (write_report, store_effect, after_deploy)]
    return run


def begin(command: Command) -> tuple[Run, Member]:
    """Return the shared `Run` and the current host. pyinfra evaluates the script once per host."""
    # Validate pyinfra's options, configuration and connectors at the start of every script. Users
    # can include the script in their own deploy file and start pyinfra directly, so pyinfra may not
    # be set up as the kit requires.
    refuse_unsafe_inclusion()
    refuse_missing_config()
    refuse_other_connectors(host.inventory)
    run = run_of(host.inventory, command)
    return run, run.cluster.member(host.name)
