"""Run a script as root of a network namespace of its own, which needs no rights on the machine."""

import os
import re
import subprocess

import pytest

UNSHARE = ["unshare", "--map-root-user", "--net"]
# Ubuntu's AppArmor lets an ordinary user make the namespace, but not act as its root.
PROBE = "ip link set lo up"
# Only missing rights skip a test. The kernel reports a limit of zero namespaces as a lack of space.
FORBIDDEN = re.compile("Operation not permitted|Permission denied|No space left")


def run_in_own_network(script, *arguments):
    """Return the ended process; skip the test if this user may not have such a namespace."""

    def run(*words):
        environment = os.environ | {"PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin", "LC_ALL": "C"}
        command = [*UNSHARE, "sh", "-c", *words]
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)

    probe = run(PROBE)
    if FORBIDDEN.search(probe.stderr):
        pytest.skip(f"this user may not have a network namespace: {probe.stderr.strip()}")
    assert probe.returncode == 0, probe.stderr
    return run(script, "-", *arguments)
