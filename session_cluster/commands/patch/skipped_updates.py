"""Messages about the updates and restarts that `patch` has skipped."""

from collections.abc import Iterator, Sequence

from roles.engine.short_messages import shortened
from session_cluster.commands.patch.facts import Updates

MOST_NAMES = 30
MOST_CHARACTERS = 700


def _names(names: Sequence[str]) -> str:
    more = len(names) - MOST_NAMES
    return ", ".join(names[:MOST_NAMES]) + (f" and {more} more" if more > 0 else "")


def _quoted(lines: Sequence[str]) -> str:
    text = " / ".join(dict.fromkeys(line.removeprefix("E: ").rstrip(".") for line in lines))
    return shortened(text, MOST_CHARACTERS)


def notes(host: str, found: Updates) -> Iterator[str]:
    """Yield messages about deliberately skipped updates and restarts, which aren't failures."""
    for names, what in (
        (found.on_hold, "not updated because of a hold (apt-mark showhold)"),
        (found.pinned, "not updated because of a pin (apt-cache policy)"),
        (found.phased, "not updated yet, because the update is phased"),
        (found.other_services, "other services use replaced files until you restart them"),
    ):
        if names:
            yield f"{host}: {what}: {_names(names)}."


def obstacles(host: str, found: Updates) -> Iterator[str]:
    """Yield the errors that prevent `patch` from bringing a host up to date."""
    if not found.complete:
        yield (
            f"{host}: can't find its updates ({_quoted(found.errors)}). Check `apt-get update`, "
            "`apt-get check` and `df` there."
        )
        return
    if found.source_errors:
        yield (
            f"{host}: can't read all package sources ({_quoted(found.source_errors)}), so updates "
            "may be missing. Check `apt-get update` there."
        )
    elif found.lacks_security_source:
        yield f"{host}: apt has no source of security updates. Add one, or use patch_updates=all."
    if found.kept_back:
        yield (
            f"{host}: apt keeps back {_names(found.kept_back)}, because of a conflict or a missing "
            "dependency. `apt-get --simulate install PACKAGE` there shows which."
        )


def pending_work_errors(host: str, found: Updates) -> Iterator[str]:
    """Yield an error if updates or restarts are still pending after a host was patched."""
    work = {
        f"updating {_names(found.packages)}": found.packages,
        f"configuring {_names(found.half_installed)}": found.half_installed,
        "installing needrestart": found.lacks_needrestart,
        "a reboot": found.needs_reboot,
        f"restarting {' and '.join(dict.fromkeys(found.outdated))}": found.outdated,
    }
    if due := "; ".join(text for text, is_due in work.items() if is_due):
        why = f" ({_quoted(found.install_errors)})" if found.install_errors else ""
        yield f"{host}: still to do: {due}{why}. Remove the cause, and patch again."
