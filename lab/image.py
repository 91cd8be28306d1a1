"""Build the images of bare hosts: Debian with systemd, sshd and sudo, nothing from the kit."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from fcntl import LOCK_EX, flock
from hashlib import sha256
from pathlib import Path

from docker.errors import APIError, DockerException, ImageNotFound
from docker.models.images import Image

from lab.engine import engine
from lab.errors import LabError
from lab.topology import STATE

REPOSITORY = "session-cluster-lab"
PACKAGES = (
    "ca-certificates",
    "dbus",
    "iproute2",
    "openssh-server",
    "procps",
    "sudo",
    "systemd",
    "systemd-sysv",
)
# Docker maps the host name to the container's address. On a VM, Debian's installer and cloud-init
# map it to 127.0.1.1, so this file is written again at each boot.
HOSTS = r"f+ /etc/hosts 0644 root root - 127.0.0.1 localhost\n127.0.1.1 %H\n::1 localhost\n"
# Host keys and the machine ID are created at startup. The image keeps apt's package lists, because
# fetching them takes six seconds of CPU time on each new host.
FINISH = (
    "apt-get update -qq && apt-get clean"
    " && rm -f /etc/ssh/ssh_host_* /etc/machine-id && touch /etc/machine-id"
    " && useradd --create-home --shell /bin/bash admin"
    " && echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin"
    " && chmod 0440 /etc/sudoers.d/admin"
    " && systemctl disable --quiet ssh"
    f" && printf '%s\\n' '{HOSTS}' >/etc/tmpfiles.d/hosts.conf"
    " && printf 'PasswordAuthentication no\\nUseDNS no\\n' >/etc/ssh/sshd_config.d/lab.conf"
)
# Docker's image of Debian starts no service when a package is installed, as a VM would.
LIKE_A_VM = "rm -f /usr/sbin/policy-rc.d"
# Ansible needs Python on its hosts. Like cloud images, these have no package lists.
PYTHON = (
    "apt-get update -qq && apt-get install -qq --no-install-recommends python3 python3-apt"
    " >/dev/null && apt-get clean && rm -rf /var/lib/apt/lists/* && touch -d @0 /var/lib/apt/lists"
)
SETUP = Path(__file__).parent.parent / "setup"


def _tag(name: str, recipe: str) -> str:
    """Return a tag with a hash of the recipe, so that a changed recipe gets a new image."""
    return f"{REPOSITORY}:{name}-{sha256(recipe.encode()).hexdigest()[:8]}"


def installing(*packages: str) -> str:
    """Return the command that adds packages to an image."""
    options = "-qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io"
    install = f"apt-get install {options} {' '.join(packages)} >/dev/null"
    # The image's package lists will do unless they are outdated or missing.
    return f"{{ {install} || {{ apt-get update -qq && {install}; }}; }} && apt-get clean"


def ensure_image(suite: str) -> str:
    """Return the tag of a suite's image, and build the image if it is missing.

    Raises LabError if the build fails.
    """
    tag = _tag(suite, " ".join([suite, *PACKAGES, FINISH]))
    with _locked(tag):
        if not _is_there(tag):
            print(f"Building the image of a bare Debian {suite} host …", flush=True)
            if base := _pulled(suite):
                _make(tag, base, f"{installing(*PACKAGES)} && {FINISH} && {LIKE_A_VM}")
            else:
                _make(tag, _bootstrapped(suite, tag), FINISH)
    return tag


def ensure_image_upon(base: str, name: str, script: str) -> str:
    """Return the tag of the image that `script` makes from `base`, and build it if it is missing.

    Raises LabError if the build fails.
    """
    tag = _tag(name, f"{base} {script}")
    with _locked(tag):
        if not _is_there(tag):
            print(f"Building the image {tag} …", flush=True)
            _make(tag, base, script)
    return tag


def _is_there(tag: str) -> bool:
    try:
        engine().images.get(tag)
    except ImageNotFound:
        return False
    return True


@contextmanager
def _locked(tag: str) -> Iterator[None]:
    """Lock an image, so that parallel runs build it only once."""
    STATE.mkdir(exist_ok=True)
    with (STATE / tag.replace(":", "-")).open("w") as file:
        flock(file, LOCK_EX)
        yield


def _pulled(suite: str) -> str | None:
    try:
        image: Image = engine().api.pull(f"debian:{suite}-slim") and engine().images.get(
            f"debian:{suite}-slim"
        )
        return str(image.id)
    except (APIError, DockerException):
        return None


def _bootstrapped(suite: str, tag: str) -> str:
    command = [str(SETUP / "bare-debian.sh"), suite, ",".join(PACKAGES)]
    # On exit, Popen's context manager closes the pipe and waits for the process.
    with subprocess.Popen(command, stdout=subprocess.PIPE) as bootstrap:
        imported = subprocess.run(
            ["docker", "import", "-", f"{tag}-base"],
            stdin=bootstrap.stdout,
            capture_output=True,
            text=True,
            check=False,
        )
    if bootstrap.returncode or imported.returncode:
        raise LabError(
            f"Could not build the Debian {suite} image; see the error above. "
            f"{imported.stderr.strip()}\nCheck that this machine can reach Debian's packages "
            "(`apt-get update`), then run this again."
        )
    return f"{tag}-base"


def _make(tag: str, base: str, script: str) -> None:
    container = engine().containers.run(
        base,
        ["sh", "-c", script],
        environment={"DEBIAN_FRONTEND": "noninteractive"},
        detach=True,
    )
    try:
        if container.wait()["StatusCode"]:
            raise LabError(f"Could not build the image {tag}: {container.logs().decode()}")
        container.commit(REPOSITORY, tag.split(":")[1], changes='CMD ["/sbin/init"]')
    finally:
        container.remove(force=True)
