"""Run `status --check`, as a monitoring system does."""

from lab import commands

OK, WARNING, CRITICAL = range(3)


def check_status(rig, *data, inventory=commands.LAB_INVENTORY):
    """Return the exit code; pytest shows the output if the test fails."""
    command = [str(commands.BIN / "session-cluster"), "status", "--check"]
    command += [str(inventory), *(f"--data={each}" for each in data)]
    ended = commands.run_process(command, commands.lab_environment(rig.topology))
    print(ended.stdout, ended.stderr)
    return ended.returncode
