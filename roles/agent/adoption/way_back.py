"""Rolls back an adoption (the takeover of a hand-made site) by restoring the old site.

If an adoption fails, the deploy calls this module. If the deploy process itself dies, a service on
the host (services/guard.py) calls this module instead.
"""

from collections.abc import Mapping
from typing import NamedTuple

from roles.agent.adoption.nginx_files import NginxPaths, restore_original_files
from roles.agent.adoption.old_apps import OldAppControl
from roles.agent.deploy_lock import changing_nginx
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots.changes import empty
from roles.agent.slots.counts import count_sessions
from roles.agent.slots.handover import is_shared
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import HostSlot, read_slots


class Adoption(NamedTuple):
    """An adoption's paths and limits."""

    adopted: str
    guard_unit: str
    nginx_state: str
    own_site_link: str
    site_link: str
    upstream_file: str
    edited_files: str
    drain_timeout: int
    readiness_timeout: int

    @property
    def state_file(self) -> str:
        return f"{self.adopted}/state"

    @property
    def nginx_paths(self) -> NginxPaths:
        return NginxPaths(
            self.adopted, self.edited_files, self.own_site_link, self.site_link, self.upstream_file
        )


def old_apps(machine: Machine, adoption: Adoption) -> list[OldAppControl]:
    ports = [int(name) for name in machine.files.names(adoption.adopted) if name.isdecimal()]
    return [OldAppControl(machine, adoption.adopted, port) for port in ports]


def start_old_apps(machine: Machine, layout: Layout, adoption: Adoption) -> None:
    apps, seconds = old_apps(machine, adoption), adoption.readiness_timeout
    for app in apps:
        app.start(layout.app_name)
    if not machine.clock.wait_for(lambda: all(app.listens() for app in apps), seconds):
        raise FailedError(f"the old app does not listen {seconds} s after its start: see its log")


def restore_nginx(
    machine: Machine, layout: Layout, adoption: Adoption, revised: Mapping[str, bytes]
) -> None:
    """Restore the old site's nginx files, and reload nginx.

    `revised` maps paths to the content to write instead of the original content.

    The kit's internal `server` block, which proxies to the new app, normally remains enabled.
    Requests that nginx accepted before the reload may still be routed through that block.
    """
    files, originals, link = machine.files, f"{adoption.adopted}/nginx", adoption.own_site_link
    if not files.exists(originals) and not files.exists(link):
        return
    with changing_nginx(machine, adoption.nginx_state):
        restore_original_files(machine, adoption.nginx_paths, revised)
        files.remove(f"{layout.state}/lb")
        machine.commands.require("systemctl", "reload-or-restart", "nginx")
        files.remove(originals)


def stop_slots(machine: Machine, layout: Layout, adoption: Adoption) -> None:
    if machine.files.exists(layout.slots):
        for slot in read_slots(machine.files, layout):
            _stop_after_requests(machine, slot, adoption.drain_timeout)


def _stop_after_requests(machine: Machine, slot: HostSlot, seconds: int) -> None:
    machine.clock.wait_for(lambda: not machine.network.is_connected(slot.record.port), seconds)
    # During a handover, the sessions end with the second slot.
    has_only_copy = slot.record.profile.saves_sessions and not is_shared(machine.files, slot)
    empty(machine, slot, lost=count_sessions(machine, slot).real if has_only_copy else 0)
