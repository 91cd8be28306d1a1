"""Start and remove containers that behave like VMs, each with its own SSH host key."""

import os
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from docker.errors import APIError
from docker.models.containers import Container
from docker.models.networks import Network
from tenacity import RetryError, retry, retry_if_result, stop_after_delay, wait_fixed

from lab.engine import (
    GROUP_LABEL,
    LAB_LABEL,
    NUMBER_LABEL,
    SUITE_LABEL,
    engine,
    execute,
    lab_containers,
)
from lab.errors import LabError
from lab.memory import memory_options, showing_limit
from lab.network import host_addresses, machine_has_ipv6
from lab.topology import LabHost, Topology

BOOT_SECONDS = 60
# The only host key: an RSA key too would take two seconds of CPU time.
HOST_KEY = "/etc/ssh/ssh_host_ed25519_key"
# If fifty hosts started at once, they would slow each other down.
PARALLEL_STARTS = 8
# inotify instances that systemd, sshd and D-Bus use on a host. The kernel's limit is per user.
INOTIFY_INSTANCES = 7
INOTIFY_LIMIT = Path("/proc/sys/fs/inotify/max_user_instances")
# The minimum that systemd needs to run as on a VM, including the hardening of its units.
CAPABILITIES = ["SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE"]
# Docker's AppArmor profile forbids mounts, so units with a sandbox would fail with 226/NAMESPACE.
SECURITY_OPTIONS = ["apparmor=unconfined"]
# Docker mounts the container's cgroups read-only, but systemd manages them.
BOOT = (
    "for each in $(findmnt -nlo TARGET -t cgroup,cgroup2); do mount -o remount,bind,rw $each; done"
    " && exec /sbin/init"
)
IPV6_SYSCTLS = {f"net.ipv6.conf.{links}.disable_ipv6": "0" for links in ("all", "default")}
# Keeps a host from making class archives: the JVM that would make one is not started, and the kit
# continues without. The options apply to all units that systemd-run names.
NO_ARCHIVES = (
    "mkdir /etc/systemd/system/run-.service.d && printf '%s\\n' '[Service]'"
    " 'ExecCondition=+/bin/sh -c \"! grep -q ArchiveClassesAtExit /run/systemd/transient/%n\"'"
    " >/etc/systemd/system/run-.service.d/lab.conf"
)


def refuse_too_many(hosts: int) -> None:
    """Raise LabError if the kernel's inotify limit is too low for that many hosts."""
    needed = INOTIFY_INSTANCES * hosts
    if int(INOTIFY_LIMIT.read_text()) < needed:
        raise LabError(
            f"{hosts} hosts need fs.inotify.max_user_instances of at least {needed}; this machine "
            f"has {INOTIFY_LIMIT.read_text().strip()}. Run as root: "
            "sysctl -w fs.inotify.max_user_instances=1024"
        )


def ensure_hosts(
    topology: Topology, network: Network, images: Mapping[str, str]
) -> list[Container]:
    """Start a lab's missing hosts, and wait until each has booted.

    `images` maps the name of each host to its image.

    Raises LabError if a host does not boot or already runs another suite.
    """
    refuse_too_many(len(topology.hosts))
    present = {container.name: container for container in lab_containers(topology.name)}
    for host in topology.hosts:
        container = present.get(topology.container(host))
        suite = topology.suite_of(host)
        if container and container.labels[SUITE_LABEL] != suite:
            raise LabError(
                f"{container.name} runs {container.labels[SUITE_LABEL]}, not {suite}. "
                "Run `make lab-down` first."
            )

    def ensure(host: LabHost) -> Container:
        container = present.get(topology.container(host))
        if container is None:
            container = _create(topology, host, network, images[host.name])
            container.start()
            _wait_until_booted(container)
            _prepare(topology, container)
        elif container.status != "running":
            container.start()
            _wait_until_booted(container)
        return container

    with ThreadPoolExecutor(PARALLEL_STARTS) as pool:
        return list(pool.map(ensure, topology.hosts))


def _create(topology: Topology, host: LabHost, network: Network, image: str) -> Container:
    api = engine().api
    addresses = host_addresses(network, host.number)
    endpoint = api.create_endpoint_config(
        ipv4_address=addresses["ipv4"], ipv6_address=addresses.get("ipv6")
    )
    created = api.create_container(
        image,
        command=["sh", "-c", BOOT],
        name=topology.container(host),
        hostname=host.name,
        labels={
            LAB_LABEL: topology.name,
            GROUP_LABEL: host.group,
            SUITE_LABEL: topology.suite_of(host),
            NUMBER_LABEL: str(host.number),
        },
        host_config=api.create_host_config(
            cap_add=CAPABILITIES,
            security_opt=SECURITY_OPTIONS,
            # As on a VM, a service's cgroup must not name a container. With the machine's own
            # namespace, the kit would take nginx and the app for programs in containers.
            cgroupns="private",
            # In Docker's own group, all hosts together would get the CPU share of one program.
            cgroup_parent="/" if api.info()["CgroupDriver"] == "cgroupfs" else None,
            tmpfs={"/run": "", "/run/lock": "", "/tmp": "exec"},
            restart_policy={"Name": "unless-stopped"},
            sysctls=IPV6_SYSCTLS if machine_has_ipv6() else {},
            **memory_options(topology.memory_gb),
        ),
        networking_config=api.create_networking_config({network.name: endpoint}),
        stop_signal="SIGRTMIN+3",
    )
    return engine().containers.get(created["Id"])


def _wait_until_booted(container: Container) -> None:
    @retry(
        retry=retry_if_result(lambda state: state not in ("running", "degraded")),
        stop=stop_after_delay(BOOT_SECONDS),
        wait=wait_fixed(0.2),
    )
    def state() -> str:
        return execute(str(container.name), "systemctl is-system-running").stdout.strip()

    try:
        state()
    except RetryError:
        raise LabError(f"{container.name} did not boot within {BOOT_SECONDS} s.") from None


def _prepare(topology: Topology, container: Container) -> None:
    key = (topology.state / "id_ed25519.pub").read_text().strip()
    sshd = "ssh.socket" if topology.like_ubuntu else "ssh"
    script = (
        f"ssh-keygen -q -t ed25519 -N '' -f {HOST_KEY}"
        " && install -d -m 0700 -o admin -g admin /home/admin/.ssh"
        f" && echo '{key}' >/home/admin/.ssh/authorized_keys"
        " && chown admin:admin /home/admin/.ssh/authorized_keys"
        f" && systemctl enable --now --quiet {sshd}"
    )
    if topology.memory_gb:
        script += f" && {showing_limit(topology.memory_gb)}"
    if os.environ.get("ARCHIVES") == "no":
        script = f"{NO_ARCHIVES} && {script}"
    ended = execute(str(container.name), script)
    if ended.returncode:
        raise LabError(f"Could not set up {container.name}: {ended.stdout}")


def remove_hosts(name: str) -> list[str]:
    """Remove a lab's hosts in parallel, and return their names."""

    def remove(container: Container) -> str:
        try:
            container.remove(force=True, v=True)
        except APIError as error:
            raise LabError(f"Could not remove {container.name}: {error}") from None
        return str(container.name)

    containers = lab_containers(name)
    with ThreadPoolExecutor(max(1, len(containers))) as pool:
        return list(pool.map(remove, containers))
