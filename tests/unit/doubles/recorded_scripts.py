"""Records the scripts of a role's steps instead of running them."""

from collections.abc import Mapping

import pytest

from roles.engine.scripts import ScriptResult
from roles.engine.steps import changes, run

Calls = list[tuple[str, str, Mapping[str, str]]]


def record_scripts(patch: pytest.MonkeyPatch, results: Mapping[str, ScriptResult]) -> Calls:
    """Return the list of each script, its host and variables; those not in `results` succeed."""
    calls: Calls = []

    def record(host, script, variables, timeout=None):
        script.require_inputs(variables)
        calls.append((script.name, host.name, variables))
        return results.get(script.name, ScriptResult(True, []))

    for module in (changes, run):
        patch.setattr(module, "run_script", record)
    return calls
