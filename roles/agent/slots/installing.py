"""Installs a revision (a release plus its settings) for a slot (the blue or green JVM)."""

import re
from os.path import dirname

from roles.agent.earlier_formats.in_slots.old_revisions import unit_corrections
from roles.agent.machine.files import Files
from roles.agent.slots.actuator import own_port
from roles.agent.slots.class_archive import archive_mounts
from roles.agent.slots.environment_file import (
    ACTUATOR,
    Environment,
    environment_text,
    read_environment,
)
from roles.agent.slots.jvm_limits import stop_seconds, stop_seconds_in
from roles.agent.slots.reported import read_reported
from roles.agent.slots.resuming import resume_permit
from roles.agent.slots.schema_drops import allowed_drops
from roles.agent.slots.slot import HostSlot, user_in

JAVA_OPTIONS = "JDK_JAVA_OPTIONS"


def install_slot(files: Files, slot: HostSlot, must_load: int = 0) -> None:
    """Install a slot's environment file, Spring properties, systemd unit and app files.

    App files are the operator's extra files, such as a keystore (the setting `app_files`).

    If the next JVM loads fewer than `must_load` saved sessions, it exits before opening its port.
    """
    layout, release = slot.layout, files.line(f"{slot.files}/release")
    # Install the active revision at the paths that operators know from the documentation, such as
    # /etc/APP/APP.env. The slot-specific paths become links to these files.
    if slot.state == "active" and slot.files == slot.path("checked"):
        _install_settings(files, slot, layout.environment_file, layout.properties_file)
        files.link(slot.environment, layout.environment_file)
        files.link(slot.properties, layout.properties_file)
        files.link(layout.current, f"{layout.releases}/{release}")
    else:
        _install_settings(files, slot, slot.environment, slot.properties)
    _mark_if_inactive(files, slot)
    install_variables(files, slot, must_load)
    files.write(slot.unit_file, files.text(f"{slot.files}/unit"), 0o644)
    install_drop_ins(files, slot)
    install_stop_timeout(files, slot)
    _install_app_files(files, slot)


def install_variables(files: Files, slot: HostSlot, must_load: int = 0) -> None:
    """Write the slot-specific variables, which override the revision's environment."""
    layout, record = slot.layout, slot.record
    environment = read_environment(files, slot.environment)
    app_files_location = f"file:{layout.app_files_folder}/," if _has_app_files(files, slot) else ""
    operator_options = environment.value(JAVA_OPTIONS) or _options_of_drop_ins(files, slot)
    options = f"-javaagent:{layout.loader_jar} {operator_options}".strip()
    variables = {
        JAVA_OPTIONS: options,
        "SERVER_PORT": str(record.port),
        "SLOT_RUNTIME": slot.runtime(""),
        "SLOT_OWN_ID": record.id,
        "SLOT_MOVE": layout.move_order,
        "SLOT_SAVED": f"{slot.sessions_folder}/saved.ser",
        "SLOT_SHARED": layout.shared_sessions,
        "SLOT_UNREADABLE": layout.unreadable,
        "SLOT_ACCEPTED": allowed_drops(files, slot),
        "SPRING_CONFIG_ADDITIONALLOCATION": f"{app_files_location}file:{slot.properties}",
    }
    if port := own_port(environment.note(ACTUATOR), environment, record.port):
        variables["MANAGEMENT_SERVER_PORT"] = str(port)
    if record.profile.saves_sessions:
        variables |= {
            "SLOT_ID": record.id,
            "SLOT_REPORT": slot.runtime("/sessions"),
            "SLOT_MUST_LOAD": str(must_load),
            "SLOT_RESUME": resume_permit(slot),
            "SLOT_HANDOVER": layout.handover_order,
            "SERVER_SERVLET_SESSION_STOREDIR": slot.sessions_folder,
        }
    text = environment_text(Environment(variables))
    files.write(f"{layout.configuration}/{slot.name}-slot.env", text)


def install_stop_timeout(files: Files, slot: HostSlot) -> None:
    """Let systemd wait longer for a stop than the unit says, if the JVM has reported the need."""
    needed = stop_seconds(read_reported(files, slot).shutdown_seconds)
    if needed > stop_seconds_in(files.text(f"{slot.files}/unit")) > 0:
        _write_drop_in(files, stop_drop_in(slot), [f"TimeoutStopSec={needed}"])
    else:
        files.remove(stop_drop_in(slot))


def installed_stop_seconds(files: Files, slot: HostSlot) -> int:
    return stop_seconds_in(files.text(stop_drop_in(slot)) or files.text(slot.unit_file))


def stop_drop_in(slot: HostSlot) -> str:
    return f"{slot.unit_file}.d/00-stop.conf"


def has_its_app_files(files: Files, slot: HostSlot) -> bool:
    if not _has_app_files(files, slot):
        return True
    return files.tree(f"{slot.files}/files") == files.tree(slot.app_files)


def _mark_if_inactive(files: Files, slot: HostSlot) -> None:
    """Tell the library whether this slot gets the new visitors, and so runs the cron jobs."""
    if slot.state == "active":
        files.remove(slot.runtime(".inactive"))
    else:
        files.write(slot.runtime(".inactive"), "")


def _has_app_files(files: Files, slot: HostSlot) -> bool:
    return files.exists(f"{slot.files}/files")


def _options_of_drop_ins(files: Files, slot: HostSlot) -> str:
    """Return the JDK_JAVA_OPTIONS that the operator has set with Environment= in a drop-in.

    The kit sets JDK_JAVA_OPTIONS in the slot's EnvironmentFile=, which overrides Environment=. To
    preserve the operator's options, the caller appends them to the kit's value.
    """
    folders = (f"{slot.layout.unit_file}.d", f"{slot.unit_file}.d")
    paths = (f"{folder}/{name}" for folder in folders for name in files.names(folder))
    text = "\n".join(files.text(path) for path in paths if path.endswith(".conf"))
    value = rf'"{JAVA_OPTIONS}=([^"]*)"|{JAVA_OPTIONS}="([^"]*)"|{JAVA_OPTIONS}=(\S*)'
    found = re.findall(rf"^Environment=(?:.*\s)?(?:{value})", text, re.MULTILINE)
    return "".join(found[-1]).replace("\\\\", "\\") if found else ""


def _install_settings(files: Files, slot: HostSlot, environment: str, properties: str) -> None:
    # Both files may contain passwords.
    files.write(environment, files.text(f"{slot.files}/environment"))
    files.write(properties, files.text(f"{slot.files}/properties"), 0o640, slot.layout.app_name)


def install_drop_ins(files: Files, slot: HostSlot) -> None:
    """Write the systemd options that the kit adds to the unit of the slot's revision."""
    layout, unit = slot.layout, files.text(f"{slot.files}/unit")
    release = files.line(f"{slot.files}/release")
    files.make_folder(f"{slot.unit_file}.d")
    corrections = unit_corrections(unit, layout.current, f"{layout.releases}/{release}")
    options = [f"SyslogIdentifier={slot.name}/{release}", *corrections]
    _write_drop_in(files, f"{slot.unit_file}.d/00-release.conf", options)
    # The unit lists its bind mounts as "# Mounts:" comments. It can't set BindPaths= directly,
    # because the kit's drop-in 00-slot.conf resets that option. So write the mounts to
    # 10-mounts.conf, which systemd reads after the reset.
    mounts = [f"BindPaths={each}" for each in re.findall("^# Mounts: (.*)", unit, re.MULTILINE)]
    if _has_app_files(files, slot):
        mounts.insert(0, f"BindReadOnlyPaths={slot.app_files}:{layout.app_files_folder}")
    # Make the state and cache folders private if the app runs as a user that the kit didn't create.
    # Other members of that user's group, such as nginx, could otherwise read saved sessions.
    is_shared_group = user_in(unit) not in ("", layout.app_name)
    modes = ["StateDirectoryMode=0700", "CacheDirectoryMode=0700"] if is_shared_group else []
    mounts += [*_temporary_mounts(temporary_folder_of(files, slot)), *archive_mounts(files, slot)]
    _write_drop_in(files, f"{slot.unit_file}.d/10-mounts.conf", mounts + modes)


def temporary_folder_of(files: Files, slot: HostSlot) -> str:
    user = user_in(files.text(f"{slot.files}/unit"))
    return slot.layout.temporary_folder(user or slot.layout.app_name)


def _temporary_mounts(folder: str) -> list[str]:
    """Give both slots the same /tmp, because a session that moves may name a file there."""
    return [
        f"CacheDirectory={folder.removeprefix('/var/cache/')}",
        f"BindPaths={folder}:/tmp {folder}:/var/tmp",
        # This unsets the variable only if it has that value, so the app's own value stays.
        f"UnsetEnvironment=CACHE_DIRECTORY={folder}",
    ]


def _write_drop_in(files: Files, path: str, options: list[str]) -> None:
    files.write(path, "\n".join(["[Service]", *options, ""]), 0o644)


def _install_app_files(files: Files, slot: HostSlot) -> None:
    if not _has_app_files(files, slot):
        files.remove(slot.app_files)
        return
    group = slot.layout.app_name
    if not files.exists(slot.layout.app_files_folder):
        files.make_folder(slot.layout.app_files_folder)
    # Don't replace the folder itself, because a running slot has bind-mounted it.
    files.make_folder(slot.app_files, 0o750, group)
    if not has_its_app_files(files, slot):
        files.remove(*(f"{slot.app_files}/{name}" for name in files.names(slot.app_files)))
    for name, content in files.tree(f"{slot.files}/files").items():
        path, inner = f"{slot.app_files}/{name}", name
        while inner := dirname(inner):
            files.make_folder(f"{slot.app_files}/{inner}", 0o750, group)
        if files.exists(path):
            files.permit(path, 0o640, group)
        else:
            files.write(path, content or b"", 0o640, group)
