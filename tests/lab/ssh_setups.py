"""Ways in which operators reach their hosts with `ssh`, for a lab with a single host."""

import os
import pty
import re
import select
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from lab.light import JAVA, JOURNEY, light_jar
from tests.lab.rig import Rig

SECRET = "open sesame"
PROMPT = re.compile(rb"(passphrase for key '.*'|[Pp]assword): $")
# The lab's one host plays all parts. Only connections from that host itself reach its 127.0.0.x.
HOSTS = """
Host inner
    HostName 127.0.0.2
Host *
    HostName {address}
    HostKeyAlias {address}
    User admin
    UserKnownHostsFile {folder}/known_hosts
"""
KEY = "Host *\nIdentityFile ./key\n"
LOCK_KEY = f"ssh-keygen -qp -a 1 -N '{SECRET}' -f key"
CERTIFY = "ssh-keygen -qt {} -N '' -f user && ssh-keygen -qs key -I test -n admin user.pub"
OTHER_KEYS = "for n in 1 2 3 4 5 6 7; do ssh-keygen -qt ed25519 -N '' -f k$n; ssh-add -q k$n; done"


@dataclass(frozen=True)
class Setup:
    """ssh's configuration, and a shell script that prepares the keys and the agent."""

    config: str
    script: str = "true"
    # How often each command of the kit asks for the secret.
    prompts: int = 0
    settings: dict = field(default_factory=dict)


PLAIN = Setup(KEY)
THROUGH_PROXIES = {
    "passphrase, also for the jump host": Setup(f"Host web\nProxyJump outer\n{KEY}", LOCK_KEY, 1),
    "ProxyCommand with a pipe": Setup(
        f"Host web\nProxyCommand ssh -F config -W %h:%p outer | cat\n{KEY}"
    ),
}
OTHER_SETUPS = {
    "chained jump hosts": Setup(f"Host web\nProxyJump outer,admin@inner:22\n{KEY}"),
    "nested jump hosts": Setup(f"Host web\nProxyJump inner\nHost inner\nProxyJump outer\n{KEY}"),
    "agent": Setup("", "ssh-add -q key && rm key"),
    "user certificate": Setup(
        "IdentityFile ./user\nCertificateFile ./%r.cert",
        f"{CERTIFY.format('ed25519')} && mv user-cert.pub admin.cert",
    ),
    "ssh_key_password": Setup(
        KEY, LOCK_KEY, settings={"ssh_key": "key", "ssh_key_password": SECRET}
    ),
    "eighth key of the agent": Setup(
        "IdentityFile ./key.pub\nIdentitiesOnly yes",
        f"{OTHER_KEYS} && ssh-keygen -yf key >key.pub && ssh-add -q key && rm key",
    ),
    "certificate only in the agent": Setup(
        "", f"{CERTIFY.format('rsa')} && ssh-add -q user && ssh-add -qdk user && rm user*"
    ),
    "second key file": Setup(f"IdentityFile ./user\n{KEY}", "ssh-keygen -qt ecdsa -N '' -f user"),
    "password": Setup("IdentityFile ./missing", prompts=1),
}


def accept_certificates_and_passwords(rig: Rig) -> None:
    sshd = "TrustedUserCAKeys /home/admin/.ssh/authorized_keys\nPasswordAuthentication yes"
    rig.run("app1", f"echo '{sshd}' >/etc/ssh/sshd_config.d/00.conf && systemctl restart ssh")
    rig.run("app1", f"echo admin:{SECRET} | chpasswd")


def write_site(rig: Rig, setup: Setup) -> None:
    """Write the keys, `config`, shop.jar and the inventory site.py into the current folder."""
    address = rig.address("app1")
    shutil.copy(rig.topology.state / "id_ed25519", "key")
    shutil.copy(rig.topology.state / "known_hosts", "known_hosts")
    shutil.copy(light_jar(rig.topology), "shop.jar")
    subprocess.run(["sh", "-c", setup.script], check=True)
    Path("config").write_text(setup.config + HOSTS.format(address=address, folder=Path.cwd()))
    data = {
        **{"address": address, "ssh_config_file": "config", "_sudo": True, "watch_seconds": 0},
        **{"app_name": "shop", "app_jar": "shop.jar", "java_command": JAVA, "journey": JOURNEY},
        **setup.settings,
    }
    Path("site.py").write_text(f"lb = app = redis = [('web', {data!r})]")


def at_a_terminal(*command: str | Path, exit_code: int = 0) -> tuple[str, int]:
    """Run a command, and type the secret at each prompt. Return its output, and their number."""
    keyboard, terminal = pty.openpty()
    output, prompts = b"", 0
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), terminal)
    with subprocess.Popen(
        ["setsid", "--ctty", "timeout", "--foreground", "300", *command], **streams
    ) as process:
        while (ready := select.select([keyboard], [], [], 0.2)[0]) or process.poll() is None:
            output += os.read(keyboard, 65536) if ready else b""
            if ready and PROMPT.search(output):
                os.write(keyboard, f"{SECRET}\n".encode())
                prompts += 1
    os.close(keyboard)
    os.close(terminal)
    text = output.decode(errors="replace")
    assert process.returncode == exit_code and SECRET not in text, text[-3000:]
    return text, prompts
