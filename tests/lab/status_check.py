"""Run `status --check`, as a monitoring system does."""

from lab import commands

OK, WARNING, CRITICAL = range(3)


def check_status(rig, *data):
    """Return the exit code; pytest shows the output if the test fails."""
    command = [str(commands.BIN / "session-cluster"), "status", "--check"]
    command += [str(commands.LAB_INVENTORY), *(f"--data={each}" for each in data)]
    ended = commands.run_process(command, commands.lab_environment(rig.topology))
    print(ended.stdout, ended.stderr)
    return ended.returncode
