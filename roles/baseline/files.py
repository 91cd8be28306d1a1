"""Renders and parses the baseline: the configuration files that harden sshd and the kernel."""

from roles.baseline.paths import BaselinePaths
from roles.engine.templates import render


def baseline_files() -> dict[str, str]:
    return {
        BaselinePaths.sshd_baseline: render("ssh/sshd_config.d/session-cluster.conf"),
        BaselinePaths.kernel_baseline: render("sysctl.d/session-cluster-baseline.conf"),
    }


def sshd_options() -> dict[str, str]:
    """Return the baseline's sshd options as `sshd -T` prints them."""
    options = (line.split(" ", 1) for line in _lines(BaselinePaths.sshd_baseline))
    return {name.lower(): value for name, value in options}


def kernel_settings() -> dict[str, str]:
    """Return the baseline's sysctl values by name. A name may contain the wildcard *."""
    return dict(line.lstrip("-").split(" = ") for line in _lines(BaselinePaths.kernel_baseline))


def _lines(path: str) -> list[str]:
    lines = baseline_files()[path].splitlines()
    return [line for line in lines if line and not line.startswith("#")]
