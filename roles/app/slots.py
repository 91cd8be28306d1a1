"""The files that both slots of an app server share, and the variables of its scripts."""

from roles.app.settings import AppSettings
from roles.engine.scripts import script_text
from roles.engine.steps.lock import SILENCE_SECONDS
from roles.engine.templates import TEMPLATES, render

# Settings change more often than releases, so `keep_releases` doesn't limit the revisions.
MOST_REVISIONS = 50
# With less available memory, a host stops its second JVM.
LEAST_MB = 48


def slot_variables(settings: AppSettings, url_address: str) -> dict[str, str]:
    return {
        "url_address": url_address,
        "readiness": settings.actuator.urls["readiness"],
        "start_timeout": str(settings.start_timeout),
        "readiness_timeout": str(settings.readiness_timeout),
    }


def shared_files(settings: AppSettings, url_address: str) -> dict[str, str]:
    """Return each file's text by its path, in the order of their checksum in facts.sh."""
    paths = settings.paths
    limits = {
        "session_seconds": str(settings.session_timeout_seconds),
        "silence_seconds": str(SILENCE_SECONDS),
        "least_mb": str(LEAST_MB),
    }

    def unit(template: str) -> str:
        return render(f"app/systemd/system/{template}.j2", **paths.variables)

    return {
        paths.unit_file: unit("app.service"),
        paths.unit_options: unit("app.service.d/zz-log.conf"),
        paths.slot_options: unit("app@.service.d/00-slot.conf"),
        paths.slot_beans: (TEMPLATES / "app/etc/slot.xml").read_text(encoding="utf-8"),
        paths.supervisor_unit_file: unit("supervisor.service"),
        paths.supervisor_script: script_text(
            "supervisor", paths.variables | slot_variables(settings, url_address) | limits
        ),
    }
