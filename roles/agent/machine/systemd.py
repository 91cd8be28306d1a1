"""Starts, stops and queries systemd units, and reads their logs."""

from roles.agent.machine.commands import Commands

# The MESSAGE_ID that systemd logs when it restarts a service automatically.
RESTART_MESSAGE = "5eb03494b6584870a536b337290809b3"


class Systemd:
    """The host's service manager."""

    def __init__(self, commands: Commands) -> None:
        self._commands = commands

    def start(self, *units: str, timeout: float | None = None) -> bool:
        return self._commands.succeeds("systemctl", "start", *units, timeout=timeout)

    def require_start(self, unit: str) -> None:
        self._commands.require("systemctl", "start", unit)

    def stop(self, unit: str) -> None:
        """Stop a unit, if it exists; raises FailedError if it goes on running."""
        if not self._commands.succeeds("systemctl", "stop", unit) and self.is_active(unit):
            self._commands.require("systemctl", "stop", unit)

    def restart(self, unit: str, wait: bool = True) -> None:
        self._commands.require("systemctl", "restart", *([] if wait else ["--no-block"]), unit)

    def kill(self, unit: str) -> None:
        self._commands.run("systemctl", "kill", "--signal=KILL", unit)

    def forget_failure(self, unit: str) -> None:
        self._commands.run("systemctl", "reset-failed", unit)

    def enable(self, unit: str) -> None:
        self._commands.require("systemctl", "enable", "--quiet", unit)

    def disable(self, unit: str) -> None:
        self._commands.require("systemctl", "disable", "--quiet", unit)

    def is_enabled(self, unit: str) -> bool:
        return self._commands.succeeds("systemctl", "is-enabled", "--quiet", unit)

    def reload(self) -> None:
        """Read all unit files again."""
        self._commands.require("systemctl", "daemon-reload")

    def needs_reload(self, unit: str) -> bool:
        """Return whether a unit's files may be newer than what systemd has read."""
        return self.value(unit, "NeedDaemonReload") != "no"

    def is_active(self, unit: str) -> bool:
        return self._commands.succeeds("systemctl", "is-active", "--quiet", unit)

    def value(self, unit: str, name: str) -> str:
        """Return a property of a unit."""
        return self._commands.output("systemctl", "show", "-p", name, "--value", unit)

    def number(self, unit: str, name: str) -> int:
        return int(self.value(unit, name) or 0)

    def main_process(self, unit: str) -> int:
        """Return the ID of a unit's process; 0 if it doesn't run."""
        return self.number(unit, "MainPID")

    def log(self, unit: str, since: float) -> list[str]:
        """Return a unit's log without Java stack frames, which would crowd out the messages."""
        lines = self._journal(since, "-a", "-u", unit)
        return [line for line in lines if not line.lstrip().startswith("at ")]

    def restarts(self, unit: str, since: float) -> int:
        """Return how often systemd has restarted a unit automatically since a Unix time."""
        return len(self._journal(since, f"UNIT={unit}", f"MESSAGE_ID={RESTART_MESSAGE}"))

    def _journal(self, since: float, *matches: str) -> list[str]:
        options = ("-q", "-o", "cat", "--since", f"@{since:.6f}")
        text = self._commands.output("journalctl", *options, *matches)
        return text.split("\n") if text else []
