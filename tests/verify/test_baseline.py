"""The sshd and kernel hardening of the `baseline` setting is active."""

import re

from roles.engine.member import Member
from session_cluster.features.baseline.declarations import BaselinePaths
from session_cluster.features.baseline.files import kernel_settings, sshd_options
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check


def test_sshd_follows_the_baseline(target: Target, member: Member, evidence: Evidence) -> None:
    lines = target.host(member).check_output("sshd -T").splitlines()
    found = {name.lower(): value for name, _, value in (line.partition(" ") for line in lines)}
    expected = sshd_options()
    check(
        member.name,
        f"sshd uses the settings in {BaselinePaths.sshd_baseline}",
        expected=expected,
        found={option: found.get(option) for option in expected},
        command="sudo sshd -T",
    )
    evidence.saw(member.name, f"sshd uses all {len(expected)} settings of the baseline")


def test_the_kernel_follows_the_baseline(
    target: Target, member: Member, evidence: Evidence
) -> None:
    # In a container, the host's kernel settings are read-only, so they are not checked.
    writable = target.host(member).check_output(
        "find /proc/sys/net /proc/sys/kernel/yama -type f -writable -exec grep -H . {} + || true"
    )
    found = dict(line.split(":", 1) for line in writable.splitlines())
    expected = {
        path: value
        for name, value in kernel_settings().items()
        for path in found
        if re.fullmatch(f"/proc/sys/{name.replace('.', '/').replace('*', '[^/]+')}", path)
    }
    if not expected:
        evidence.skip(member.name, "the kernel was not checked: its settings are read-only")
    check(
        member.name,
        f"the kernel uses the settings in {BaselinePaths.kernel_baseline}",
        expected=expected,
        found={path: found[path] for path in expected},
        command=f"sudo sysctl -a; cat {BaselinePaths.kernel_baseline}",
    )
    evidence.saw(member.name, f"the kernel uses all {len(expected)} settings of the baseline")
