"""The pipelines of docs/pipelines.md, in a plain container without HOME, SSH agent or terminal."""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab.commands import BIN
from lab.image import ensure_image, ensure_image_upon
from lab.topology import PROJECT
from tests.lab.guides import blocks, missing_lines
from tests.lab.installed import InstalledKit, build_wheel, write_site
from tests.lab.rig import Rig

pytestmark = pytest.mark.one_server
PAGE = (PROJECT / "docs/pipelines.md").read_text(encoding="utf-8")
GITHUB, GITLAB = map(yaml.safe_load, re.findall(r"```yaml\n(.+?)```", PAGE, re.DOTALL))
# What GitHub's machines have.
INSTALL = "apt-get update -qq && apt-get install -qq git openssh-client pipx"
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
# Stands for the user's build.
MVNW = "#!/bin/sh\ntest -e studio.jar\n"


def github_script(key: str) -> tuple[str, dict[str, str]]:
    steps: list[dict[str, Any]] = GITHUB["jobs"]["deploy"]["steps"]
    return "\n".join(step["run"] for step in steps if "run" in step), {"SSH_KEY": key.strip()}


def gitlab_script(key: str) -> tuple[str, dict[str, str]]:
    job = GITLAB["deploy"]
    return "\n".join(job["script"]), {**job["variables"], "SSH_KEY": "/site/key"}


@pytest.mark.parametrize(
    "pipeline", [github_script, pytest.param(gitlab_script, marks=pytest.mark.sweep)]
)
def test_pipeline_deploys_and_reports(cluster: Rig, tmp_path: Path, pipeline: Any) -> None:
    site = tmp_path / "site"
    site.mkdir()
    write_site(InstalledKit(BIN / "session-cluster", site), cluster)
    (site / "mvnw").write_text(MVNW)
    (site / "mvnw").chmod(0o755)
    wheel = build_wheel(tmp_path)
    script, variables = pipeline((site / "key").read_text())
    image = ensure_image_upon(ensure_image("trixie"), "pipeline", INSTALL)
    environment = {"PIPX_HOME": "/opt/pipx", "PIPX_BIN_DIR": "/usr/local/bin", **variables}
    environment |= {"KIT": f"/kit/{wheel.name}", "PIP_CERT": CERTIFICATES}
    command = [
        *("docker", "run", "--rm", "--network", cluster.topology.name, "--workdir", "/site"),
        *("--volume", f"{site}:/site", "--volume", f"{tmp_path}:/kit:ro"),
        *("--volume", f"{CERTIFICATES}:{CERTIFICATES}:ro"),
        *(part for name, value in environment.items() for part in ("--env", f"{name}={value}")),
        *(image, "env", "--unset=HOME", "bash", "-eo", "pipefail", "-c", script),
    ]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    shown = dict(blocks("pipelines#"))["text"].splitlines()
    assert missing_lines(shown, ended.stdout + ended.stderr) == []
    assert 'failures="0"' in (site / "verification.xml").read_text()
