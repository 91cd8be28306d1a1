"""Execute a role's steps with scripts that succeed, without SSH."""

from unittest.mock import patch

from pyinfra.context import ctx_host

from roles.engine.scripts import ScriptResult
from roles.engine.steps import changes


def executed(run, *steps) -> dict[str, dict[str, str]]:
    """Return the variables of each script that the steps run on the only host."""
    (member,) = run.members
    host = run.host(member)
    with (
        ctx_host.use(host),
        patch.object(changes, "reconnect", return_value=None),
        patch.object(changes, "run_script", return_value=ScriptResult(True, [])) as run_script,
    ):
        for step in steps:
            for command in step._inner(run=run, member=member):
                assert command.execute(host.state, host, {})
    given = {call.args[1]: call.args[2] for call in run_script.call_args_list}
    for script, variables in given.items():
        script.require_inputs(variables)
    return {script.name: variables for script, variables in given.items()}
