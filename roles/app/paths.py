"""Paths on an app server."""

from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS
from roles.engine.paths import AppPath
from roles.site import SitePaths


class AppPaths(SitePaths):
    """The app's unit, configuration, releases and data folders."""

    # A pattern for both slots.
    slot_units = AppPath("{app}@*.service")
    supervisor_unit = AppPath("session-cluster-{app}-slots.service")
    # The service that makes a release's class archive.
    archive_unit = AppPath("session-cluster-{app}-archive")
    unit_file = AppPath("/etc/systemd/system/{app}.service")
    configuration = AppPath("/etc/{app}")
    properties_file = AppPath("/etc/{app}/application.yml")
    # Where the app finds app_files. Each slot sees its own there.
    app_files_folder = AppPath("/etc/{app}/files")
    home = AppPath("/opt/{app}")
    releases = AppPath("/opt/{app}/releases")
    # Prefix of the folders for SSH uploads.
    uploads = AppPath("/opt/{app}/.upload")
    # The link to the running release.
    current = AppPath("/opt/{app}/current")
    # The app's persistent files, and its working directory.
    app_state = AppPath("/var/lib/{app}")
    app_logs = AppPath("/var/log/{app}")
    app_cache = AppPath("/var/cache/{app}")
    # These three end with @blue or @green. A slot's /tmp is in a folder owned by root, so that the
    # app can't redirect it.
    app_temporary = AppPath("/var/cache/session-cluster/{app}")
    saved_sessions = AppPath("/var/lib/session-cluster-sessions/{app}")
    slot_runtime = AppPath("/run/session-cluster-{app}")
    # roles/agent/slots/slot.py describes its files.
    slots = AppPath("/var/lib/session-cluster/{app}/slots")
    # The Java library (library/README.md).
    loader_jar = AppPath("/usr/local/lib/session-cluster-{app}/loader.jar")
    library_jar = AppPath("/usr/local/lib/session-cluster-{app}/library.jar")
    # Not in /etc, where the app's own drop-ins are.
    slot_options = AppPath("/usr/local/lib/systemd/system/{app}@.service.d/00-slot.conf")
    unit_options = AppPath("/usr/local/lib/systemd/system/{app}.service.d/zz-log.conf")
    supervisor_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-slots.service")
    supervisor_program = AppPath("/var/lib/session-cluster/{app}/supervisor.py")
    # The unit that notes which files a slot has started from.
    sum_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-sum@.service")
    # What earlier kits have installed for both slots.
    earlier_shared_paths = AppPath(
        "/etc/{app}/slot.xml /etc/{app}/slot.properties "
        "/var/lib/session-cluster/{app}/supervisor.sh"
    )
    # The revision that last passed every health check.
    healthy = AppPath("/var/lib/session-cluster/{app}/healthy")
    # Only earlier kits have written it.
    sysctl_of_apps = "/etc/sysctl.d/60-session-cluster-app.conf"

    @property
    def shared_paths(self) -> str:
        """The files that both slots use."""
        units = (self.unit_file, self.unit_options, self.slot_options, self.sum_unit_file)
        supervisor = (self.supervisor_unit_file, self.supervisor_program)
        return " ".join([*units, *supervisor, self.loader_jar, self.library_jar])

    def slot_unit(self, slot: str) -> str:
        return self.slot_units.replace("*", slot)

    def slot_unit_file(self, slot: str) -> str:
        return f"/etc/systemd/system/{self.slot_unit(slot)}"

    @property
    def active_unit(self) -> str:
        """A shell word for the unit of the active slot; before format 3, for the app's only one."""
        return f"{self.app_name}$(readlink {self.slots}/active | sed s/^/@/).service"

    @property
    def app_units(self) -> tuple[str, ...]:
        """The units in which the app may run; before format 3 it had no slots."""
        return self.unit, *map(self.slot_unit, SLOTS)

    def release(self, release: str) -> str:
        return f"{self.releases}/{release}"

    @property
    def layout(self) -> Layout:
        """The paths that the agent needs for the slots."""
        return Layout(*(getattr(self, name) for name in Layout._fields))
