"""A host made of a folder: the kit's scripts run in a sandbox whose root is that folder.

The sandbox has this machine's programs, and a network of its own. Its only user is root.
"""

import os
import re
import subprocess
from pathlib import Path

import pytest

from roles.engine.scripts import ScriptResult, script_text
from tests.unit.doubles.own_network import FORBIDDEN

# bubblewrap has its own words for the kernel's refusal of a namespace.
NO_SANDBOX = re.compile(f"bwrap: .*(new namespace|{FORBIDDEN.pattern})")
FROM_THIS_MACHINE = (
    *("/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64"),
    *("/etc/alternatives", "/etc/os-release", "/usr/share/zoneinfo"),
)
COMMANDS = {
    # Every unit counts as enabled, and all but the app's as running.
    "systemctl": """
echo "$*" >>/systemctl.log
case "$*" in
"is-active nginx") echo active ;;
"is-active --quiet {app}"*) exit 3 ;;
show*) echo 0 ;;
esac""",
    "setpriv": 'shift 5\n[ "$1" != --pdeathsig ] || shift 2\nexec "$@"',
    "sysctl": "",
}


class SandboxedHost:
    def __init__(self, root: Path, app_name: str, address: str) -> None:
        self.root, self.address = root, address
        # Shell commands that start and stop the host's services around each script.
        self.start = self.stop = ""
        for folder in ("etc", "tmp", "run/redis", "run/sentinel", "var/log/redis", "usr/local/bin"):
            (root / folder).mkdir(parents=True, exist_ok=True)
        accounts = ("root", "redis", app_name)
        self.path("/etc/passwd").write_text("".join(f"{n}:x:0:0::/:/bin/sh\n" for n in accounts))
        self.path("/etc/group").write_text("".join(f"{name}:x:0:\n" for name in accounts))
        for name, text in COMMANDS.items():
            command = self.path(f"/usr/local/bin/{name}")
            command.write_text(f"#!/bin/sh\n{text.replace('{app}', app_name)}\n")
            command.chmod(0o755)

    def path(self, path: str) -> Path:
        return self.root / path.removeprefix("/")

    def run(self, script, variables):
        return self.shell(script_text(script, variables))

    def shell(self, text):
        """Run shell commands; skip the test if this user may not have a sandbox."""
        sandbox = ["bwrap", "--unshare-user", "--unshare-net", "--unshare-pid", "--die-with-parent"]
        sandbox += ["--uid", "0", "--gid", "0", "--cap-add", "ALL", "--bind", self.root, "/"]
        sandbox += ["--dev", "/dev", "--proc", "/proc", "--chdir", "/"]
        for path in filter(os.path.exists, FROM_THIS_MACHINE):
            sandbox += ["--ro-bind", path, path]
        around = (
            f"ip address add {self.address} dev lo\n{self.start}\nsh -s\nstatus=$?\n{self.stop}"
        )
        ended = subprocess.run(
            [*sandbox, "sh", "-c", f"{around}\nexit $status"],
            input=text,
            env={"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
            capture_output=True,
            text=True,
            timeout=60,
        )
        if NO_SANDBOX.match(ended.stderr):
            pytest.skip(f"this user may not have a sandbox: {ended.stderr.strip()}")
        print(ended.stderr)
        return ScriptResult(ended.returncode == 0, ended.stdout.splitlines())
