"""Paths on an app server."""

from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS
from roles.engine.paths import AppPath
from roles.site import SitePaths


class AppPaths(SitePaths):
    """The app's unit, configuration, releases and data folders."""

    # A glob for the systemd units of both slots. A slot is one of the server's two JVM instances,
    # blue or green.
    slot_units = AppPath("{app}@*.service")
    supervisor_unit = AppPath("session-cluster-{app}-slots.service")
    # The service that creates a release's class data sharing archive.
    archive_unit = AppPath("session-cluster-{app}-archive")
    unit_file = AppPath("/etc/systemd/system/{app}.service")
    configuration = AppPath("/etc/{app}")
    properties_file = AppPath("/etc/{app}/application.yml")
    # The folder in which the app finds the files of the setting app_files. Each slot's JVM has a
    # private mount at this path, so the two slots can have different files.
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
    # With @USER appended, this is the folder that both slots mount as /tmp. The parent folder
    # belongs to root, so the app can't replace its folder with a symlink.
    app_temporary = AppPath("/var/cache/session-cluster/{app}")
    # The next two paths get the suffix @blue or @green.
    saved_sessions = AppPath("/var/lib/session-cluster-sessions/{app}")
    slot_runtime = AppPath("/run/session-cluster-{app}")
    # The state of the slots. roles/agent/slots/slot.py describes the files in this folder.
    slots = AppPath("/var/lib/session-cluster/{app}/slots")
    # The kit's Java library, which runs inside the app (library/README.md).
    loader_jar = AppPath("/usr/local/lib/session-cluster-{app}/loader.jar")
    library_jar = AppPath("/usr/local/lib/session-cluster-{app}/library.jar")
    # The kit's systemd drop-ins. They are kept out of /etc, which holds the operator's drop-ins.
    slot_options = AppPath("/usr/local/lib/systemd/system/{app}@.service.d/00-slot.conf")
    unit_options = AppPath("/usr/local/lib/systemd/system/{app}.service.d/zz-log.conf")
    supervisor_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-slots.service")
    supervisor_program = AppPath("/var/lib/session-cluster/{app}/supervisor.py")
    # The unit that records a checksum of a slot's configuration files when the slot starts. The kit
    # uses the checksum to detect files that have changed since.
    sum_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-sum@.service")
    # Files that only previous kit versions installed. Both slots shared these files.
    earlier_shared_paths = AppPath(
        "/etc/{app}/slot.xml /etc/{app}/slot.properties "
        "/var/lib/session-cluster/{app}/supervisor.sh"
    )
    # The revision (a release plus its settings) that last passed every health check.
    healthy = AppPath("/var/lib/session-cluster/{app}/healthy")
    # A sysctl file that only previous kit versions wrote.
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
        """A shell expression that expands to the active slot's unit, such as shop@blue.service.

        Early kit versions had no slots. On a host that such a version has set up, the expression
        expands to the app's only unit, such as shop.service.
        """
        return f"{self.app_name}$(readlink {self.slots}/active | sed s/^/@/).service"

    @property
    def app_units(self) -> tuple[str, ...]:
        """The units that may run the app: the slots, or the single unit of older kit versions."""
        return self.unit, *map(self.slot_unit, SLOTS)

    def release(self, release: str) -> str:
        return f"{self.releases}/{release}"

    @property
    def layout(self) -> Layout:
        """The paths that the agent (the kit's code on the hosts) needs to manage the slots."""
        return Layout(*(getattr(self, name) for name in Layout._fields))
