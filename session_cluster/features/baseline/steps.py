"""Hardens sshd and the kernel if the setting `baseline` is on.

The hardening could lock the kit out, so the kit must log in again to confirm the change. Without
that confirmation, the host reverts the change automatically.
"""

from pyinfra.api import FunctionCommand

from roles.engine.declared_script import Script
from roles.engine.installed_files import InstalledFile, checksum, plain_files
from roles.engine.member import Member
from roles.engine.steps.changes import (
    TRIAL_TIMEOUT,
    Commands,
    on_trial,
    script_step,
    step,
    trial_folder,
)
from session_cluster.features.baseline.declarations import BaselinePaths
from session_cluster.features.baseline.files import baseline_files
from session_cluster.shared.run.run import Run

BASELINE_SCRIPT = Script(
    "session_cluster/features/baseline/scripts/baseline.sh",
    inputs="action sshd_text kernel_text trial",
)


def _variables(action: str) -> dict[str, str]:
    texts = baseline_files()
    return {
        "action": action,
        "sshd_text": texts[BaselinePaths.sshd_baseline],
        "kernel_text": texts[BaselinePaths.kernel_baseline],
        "trial": trial_folder("baseline"),
    }


def installed_files(run: Run) -> list[InstalledFile]:
    return plain_files(baseline_files()) if run.settings.baseline else []


@step("Apply or remove the hardening of sshd and the kernel")
def apply(run: Run, member: Member) -> Commands:
    """Apply the hardening settings if configured; otherwise remove them."""
    found = run.facts(member).baseline
    if run.settings.baseline:
        if found != checksum(*baseline_files().values()):
            yield FunctionCommand(on_trial, (run, BASELINE_SCRIPT, _variables("try")), {})
    elif found:
        yield script_step(run, BASELINE_SCRIPT, _variables("leave"), TRIAL_TIMEOUT)
