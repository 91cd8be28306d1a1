"""Hardens sshd and the kernel if configured; the host reverts a change that locks the kit out."""

from pyinfra.api.command import FunctionCommand

from roles.baseline.facts import BaselineFacts
from roles.baseline.files import baseline_files, baseline_sum
from roles.baseline.paths import BaselinePaths
from roles.baseline.settings import BaselineSettings
from roles.engine.installed_files import InstalledFile, plain
from roles.engine.member import Member
from roles.engine.steps.changes import (
    TRIAL_TIMEOUT,
    Commands,
    on_trial,
    script_step,
    step,
    trial_place,
)
from roles.engine.steps.run import RoleRun

BASELINE_TRIAL = trial_place("baseline")
BaselineRun = RoleRun[BaselineSettings, BaselineFacts]


def _variables(action: str) -> dict[str, str]:
    texts = baseline_files()
    return {
        "action": action,
        "sshd_text": texts[BaselinePaths.sshd_baseline],
        "kernel_text": texts[BaselinePaths.kernel_baseline],
        "trial": BASELINE_TRIAL,
    }


@step("Apply or remove the hardening of sshd and the kernel")
def apply(run: BaselineRun, member: Member) -> Commands:
    """Apply the hardening settings if configured; otherwise remove them."""
    found = run.facts(member).baseline
    if run.settings.baseline:
        if found != baseline_sum():
            yield FunctionCommand(on_trial, (run, "baseline", _variables("try")), {})
    elif found:
        variables = _variables("leave")
        yield script_step(run, "baseline", variables, TRIAL_TIMEOUT)


def installed_files(run: BaselineRun) -> list[InstalledFile]:
    """Return the hardening files of a host, or none if `baseline` is off."""
    if not run.settings.baseline:
        return []
    return [InstalledFile(path, text, plain) for path, text in baseline_files().items()]
