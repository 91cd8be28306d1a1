"""Test which modules a deploy imports at its start."""

import re
import subprocess
import sys

from lab.topology import PROJECT


def test_deploy_loads_large_modules_only_when_it_needs_them() -> None:
    deploy = (PROJECT / "deploy.py").read_text(encoding="utf-8")
    imports = "\n".join(re.findall(r"^from (?:roles|session_cluster).*$", deploy, re.MULTILINE))
    command = [sys.executable, "-c", f"{imports}\nimport sys\nprint(*sys.modules)"]
    result = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, check=True)
    loaded = {name.removeprefix("session_cluster.features.") for name in result.stdout.split()}
    large = {
        "adoption.rollout",
        "adoption.actions",
        "migrations.analysis.flyway",
        "rehearsal.steps",
    }
    assert "adoption.steps" in loaded and not loaded & {*large, "httpx", "sqlglot"}


def test_native_windows_is_sent_to_wsl() -> None:
    # On Windows, click imports modules that Linux lacks.
    script = "import sys, click; sys.platform = 'win32'; import session_cluster.command"
    command = [sys.executable, "-c", script]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 1 and "WSL" in result.stderr and result.stderr.count("\n") == 1


LOADED = """
import sys
from session_cluster.commands.pyinfra_runs import load_pyinfra

load_pyinfra()
from gevent import monkey
from paramiko import config

print(monkey.is_module_patched("socket"), "invoke" in sys.modules)
print(config.invoke.run.__module__.partition(".")[0])
"""


def test_command_does_not_import_invoke_which_pyinfra_replaces() -> None:
    command = [sys.executable, "-c", LOADED]
    result = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, check=True)
    assert result.stdout.split() == ["True", "False", "pyinfra"] and not result.stderr
