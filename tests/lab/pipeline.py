"""Run the GitHub job of docs/growing.md, in a container without HOME, SSH agent or terminal."""

import subprocess

import yaml

from lab.image import ensure_image, ensure_image_upon
from tests.lab.guides import blocks
from tests.lab.installed import build_wheel

# What GitHub's machines have.
INSTALL = "apt-get update -qq && apt-get install -qq git openssh-client pipx"
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
# Stands for the user's build.
MVNW = "#!/bin/sh\ntest -d target\n"


def run_github_job(rig, checkout):
    """Run the job's commands in a checkout of the user's project, and return their output."""
    workflow = yaml.safe_load(dict(blocks("growing#GitHub Actions"))["yaml"])
    script = "\n".join(step["run"] for step in workflow["jobs"]["deploy"]["steps"] if "run" in step)
    (checkout / "mvnw").write_text(MVNW)
    (checkout / "mvnw").chmod(0o755)
    wheel = build_wheel(checkout.with_name("kit"))
    environment = {
        "PIPX_HOME": "/opt/pipx",
        "PIPX_BIN_DIR": "/usr/local/bin",
        "PIP_CERT": CERTIFICATES,
        "KIT": f"/kit/{wheel.name}",
        "SSH_KEY": (rig.topology.state / "id_ed25519").read_text().strip(),
    }
    image = ensure_image_upon(ensure_image("trixie"), "pipeline", INSTALL)
    command = [
        *("docker", "run", "--rm", "--network", rig.topology.name, "--workdir", "/site"),
        *("--volume", f"{checkout}:/site", "--volume", f"{wheel.parent}:/kit:ro"),
        *("--volume", f"{CERTIFICATES}:{CERTIFICATES}:ro"),
        *(f"--env={name}={value}" for name, value in environment.items()),
        *(image, "env", "--unset=HOME", "bash", "-eo", "pipefail", "-c", script),
    ]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout + ended.stderr
