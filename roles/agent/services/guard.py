"""The guard service of an adoption, in which the kit takes over a site that was set up by hand.

If the deploy dies before it confirms the adoption, the guard restores the old site. After a
successful adoption, the guard stops the old app as soon as the old app has drained.
"""

from typing import NamedTuple

from roles.agent.adoption.old_apps import OldAppControl
from roles.agent.adoption.way_back import (
    Adoption,
    old_apps,
    restore_nginx,
    start_old_apps,
    stop_slots,
)
from roles.agent.deploy_lock import is_alive, try_step_lock
from roles.agent.limits import SILENCE_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.machine.traffic import Traffic
from roles.agent.slots.layout import Layout

LOOK_SECONDS = 2


class DrainLimits(NamedTuple):
    """The facts that determine how long the guard waits before stopping the old or the new app."""

    # The path of the kit's nginx file for the site. The file exists only on load balancers.
    site_file: str
    lb_count: int
    # The session timeout. The old app has drained after this long without a request.
    session_seconds: int


def main(machine: Machine, layout: Layout, adoption: Adoption, site: DrainLimits) -> None:
    traffic = Traffic(machine.clock, counts_loopback=True)
    while _unconfirmed_run_id(machine, adoption) or _draining(machine, adoption):
        with try_step_lock(machine, layout.state) as is_free:
            run = _unconfirmed_run_id(machine, adoption)
            if is_free and run and not is_alive(machine, layout.lock_file, run):
                _restore_old_site(machine, layout, adoption, site)
            elif is_free:
                for app in _draining(machine, adoption):
                    _stop_if_idle(machine, app, traffic, site.session_seconds)
        machine.clock.sleep(LOOK_SECONDS)
    machine.systemd.disable(adoption.guard_unit)


def _unconfirmed_run_id(machine: Machine, adoption: Adoption) -> str:
    return machine.files.line(adoption.state_file).partition("trial ")[2]


def _draining(machine: Machine, adoption: Adoption) -> list[OldAppControl]:
    return [app for app in old_apps(machine, adoption) if app.has("draining")]


def _restore_old_site(
    machine: Machine, layout: Layout, adoption: Adoption, site: DrainLimits
) -> None:
    """Restore the old site. After a failure, systemd restarts this service, which then retries."""
    machine.say("the run has ended before it confirmed the adoption: the old site comes back")
    # If the deploy has already stopped an old app, the host may lack the memory to run both apps.
    # So stop the new app before starting the old app again.
    if any(app.has("stopped") for app in old_apps(machine, adoption)):
        stop_slots(machine, layout, adoption)
    start_old_apps(machine, layout, adoption)
    restore_nginx(machine, layout, adoption, revised={})
    # Each host runs its own guard, and another guard may detect the dead deploy later. A load
    # balancer on another host may therefore still send requests to the new app. Give that host time
    # to roll back before stopping the new app.
    if site.lb_count != 1 or not machine.files.exists(site.site_file):
        machine.clock.sleep(SILENCE_SECONDS)
    stop_slots(machine, layout, adoption)
    machine.files.remove(adoption.state_file)


def _stop_if_idle(machine: Machine, app: OldAppControl, traffic: Traffic, seconds: int) -> None:
    # Keep the app running while it has an open connection. nginx closes idle connections after a
    # few seconds, so a connection that is still open means that a request is in progress.
    if traffic.idle_seconds(app.port) >= seconds and not machine.network.is_connected(app.port):
        machine.say(f"the old app at port {app.port} has had no request for {seconds} s, and stops")
        app.stop()
