"""Renders and parses the baseline: the configuration files that harden sshd and the kernel.

These rules of dev-sec's ssh-baseline and linux-baseline are omitted on purpose:

- sshd-01 to 03 (algorithm lists): OpenSSH's defaults are maintained, but fixed lists get outdated.
- sshd-06 (PermitRootLogin): the rule allows root to log in with a key, which would weaken a host
  that has `PermitRootLogin no`. The baseline already disables password logins for all users.
- sshd-07 to 09, 14 (port, addresses, host keys): the values are specific to each host.
- sshd-19 to 21 (fewer tries, sessions and connections): each key that an SSH agent offers counts as
  a try, so a user with three keys could be locked out. Lower connection limits also make it easier
  for an attacker to use up all connections.
- sshd-35 to 37 (keepalive): the right values depend on the network.
- sshd-39 (no TCP forwarding): the health checks and bastions use TCP forwarding.
- sysctl-01, 19 (no IP forwarding): containers need IP forwarding.
- sysctl-02, 08, 09 (reverse paths, ARP): the rules break hosts with two networks or a virtual IP.
- sysctl-05 to 07, 10, 17: the rules slow down ping and TCP, or fill the log.
- sysctl-21 to 28 (IPv6 router advertisements): many clouds assign addresses and routes with them.
- sysctl-29, 30 (modules, SysRq): firewalls load modules, and SysRq is needed in emergencies.
- The os and package rules: passwords, mounts and packages are left to the host's administrator.

The remaining omitted rules are already Debian's defaults, are obsolete, or don't concern access.
"""

from roles.engine.templates import render
from session_cluster.features.baseline.declarations import BaselinePaths


def baseline_files() -> dict[str, str]:
    return {
        BaselinePaths.sshd_baseline: render("ssh/sshd_config.d/session-cluster.conf"),
        BaselinePaths.kernel_baseline: render("sysctl.d/session-cluster-baseline.conf"),
    }


def sshd_options() -> dict[str, str]:
    """Return the baseline's sshd options with their names in lower case."""
    options = (line.split(" ", 1) for line in _lines(BaselinePaths.sshd_baseline))
    return {name.lower(): value for name, value in options}


def kernel_settings() -> dict[str, str]:
    """Return the baseline's sysctl values by name. A name may contain the wildcard *."""
    return dict(line.lstrip("-").split(" = ") for line in _lines(BaselinePaths.kernel_baseline))


def _lines(path: str) -> list[str]:
    lines = baseline_files()[path].splitlines()
    return [line for line in lines if line and not line.startswith("#")]
