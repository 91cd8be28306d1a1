"""Set up hosts like other operators: hardened, behind a bastion, and with other nginx sites."""

import subprocess
from pathlib import Path

from tests.lab.rig import Rig

# Has a fast hash, because every command with sudo checks it.
PASSWORD = "s3cret of admin"
# Matches the password, but not this pattern.
PATTERN = "s3cre[t] of"
VARIABLE = "DEPLOY_SUDO"
SSH_PORT = 2222
BLOG_NAME = "blog.example"
BLOG = "/etc/nginx/sites-enabled/blog"
PAGE = "a page of the blog"
HARDENED = f"""
for session in common-session common-session-noninteractive; do
    echo 'session optional pam_umask.so umask=077 nousergroups' >>/etc/pam.d/$session
done
usermod -p "$(perl -e 'print crypt(q({PASSWORD}), q($5$rounds=1000$salt))')" admin
echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin
mount -o remount,noexec,size=2m /tmp
"""
# Records the processes that show the password, until the unit is stopped.
WATCHING = f"""
: >/root/listed
systemd-run -q --unit=watching sh -c 'while :; do
    grep -slE "{PATTERN}" /proc/[0-9]*/cmdline >>/root/listed
    sleep 0.1
done'
"""


# The first host's sshd has no SFTP. Of the second one, known_hosts has only the RSA key.
WITHOUT_SFTP, KNOWN_BY_RSA = "app2", "redis1"
RSA_KEY = "/etc/ssh/ssh_host_rsa_key"


def set_up(rig: Rig) -> None:
    """Set up a lab's new hosts."""
    rig.run(WITHOUT_SFTP, "sed -i '/^Subsystem/d' /etc/ssh/sshd_config")
    rig.run(KNOWN_BY_RSA, f"ssh-keygen -q -t rsa -b 2048 -N '' -f {RSA_KEY}")
    for host in rig.topology.hosts:
        rig.run(host.name, HARDENED)
        sshd = "Port {port}\nAllowUsers admin@{bastion}\n"
        if host.group != "lb":
            conf = sshd.format(port=SSH_PORT, bastion=rig.address("lb1"))
            rig.run(
                host.name,
                f"printf '{conf}' >/etc/ssh/sshd_config.d/own.conf && systemctl restart ssh",
            )
    rig.run("app1", WATCHING)
    rig.run("lb1", "systemctl enable --quiet --now nginx")


def place_blog(rig: Rig, port: int, options: str = "") -> None:
    """Add a blog to the load balancer's nginx, and replace the content of Debian's default site."""
    for name, listen, text in [
        (BLOG, f"{port}{options}", PAGE),
        ("/etc/nginx/sites-available/default", "80 default_server", "at home"),
    ]:
        site = f"server {{ listen {listen}; server_name {BLOG_NAME}; return 200 '{text}'; }}"
        rig.run("lb1", f'echo "{site}" >{name}')
    rig.run("lb1", "systemctl reload nginx")


def write_ssh_config(rig: Rig, folder: Path) -> tuple[Path, Path]:
    """Write an SSH configuration and a known_hosts file for the hosts; return their paths."""
    known_hosts, config = folder / "known_hosts", folder / "ssh_config"
    lb, state = rig.address("lb1"), rig.topology.state
    lines = (state / "known_hosts").read_text().splitlines()
    keys = {address: key for address, _, key in (line.partition(" ") for line in lines)}
    keys[rig.address(KNOWN_BY_RSA)] = rig.run(KNOWN_BY_RSA, f"cut -d ' ' -f 1,2 {RSA_KEY}.pub")
    known_hosts.write_text(
        "".join(f"{each},[{each}]:{SSH_PORT} {key.strip()}\n" for each, key in keys.items())
    )
    behind = [rig.address(host.name) for host in rig.topology.hosts if host.group != "lb"]
    config.write_text(
        f"Host {lb} {' '.join(behind)}\n    User admin\n    IdentityFile {state}/id_ed25519\n"
        f"    UserKnownHostsFile {known_hosts}\n    StrictHostKeyChecking yes\n"
        f"Host {' '.join(behind)}\n    Port {SSH_PORT}\n    ProxyJump {lb}\n"
    )
    return config, known_hosts


def umask_over_ssh(rig: Rig, config: Path, name: str) -> str:
    """Return the umask of commands over SSH, for the user and for root."""
    command = "umask; sudo -S -k -p '' sh -c umask"
    return subprocess.run(
        ["ssh", "-F", config, rig.address(name), command],
        input=f"{PASSWORD}\n",
        capture_output=True,
        text=True,
        check=True,
    ).stdout


def kept_passwords(rig: Rig, name: str) -> str:
    """Return the files and processes of a host that contain the password."""
    folders = "/etc /home /opt /root /tmp /run /var/lib /var/log /var/tmp"
    script = (
        f"grep -rslE '{PATTERN}' {folders}; journalctl -q | grep -cE '{PATTERN}'; cat /root/listed"
    )
    return rig.run(name, f"({script}) 2>/dev/null || true")
