"""Finds out who has started a run, and from which Git commit."""

import os
import re
import socket
import subprocess
from functools import cache
from getpass import getuser
from pathlib import Path

from roles.engine.short_messages import shortened

# The variables that name a pipeline's person, by priority. In a repeated GitHub workflow,
# GITHUB_ACTOR still names the person who started the first attempt.
PERSON_VARIABLES = {
    "GITHUB_TRIGGERING_ACTOR": "GitHub",
    "GITHUB_ACTOR": "GitHub",
    "GITLAB_USER_LOGIN": "GitLab",
}
COMMIT_VARIABLES = ("GITHUB_SHA", "CI_COMMIT_SHA")
COMMIT = re.compile(r"[0-9a-f]{40}([0-9a-f]{24})?")
# Follows a commit if tracked files differ from it, as in `git describe --dirty`.
DIRTY = "-dirty"
LONGEST_NAME = 60
GIT_SECONDS = 2


def operator() -> str:
    """Return "ann@laptop", or in a pipeline "ann via GitHub (runner@vm)"."""
    account = shortened(f"{getuser()}@{socket.gethostname()}")
    for variable, service in PERSON_VARIABLES.items():
        if person := os.environ.get(variable, "").strip():
            return f"{shortened(person, LONGEST_NAME)} via {service} ({account})"
    return account


@cache
def project_commit(folder: Path) -> str | None:
    """Return the commit of the project in `folder`, or else the pipeline's; None if unknown."""
    # A pipeline's variable names the commit of its trigger, and a job may check out another one.
    of_pipeline = (os.environ.get(variable, "") for variable in COMMIT_VARIABLES)
    return _checked_out_commit(folder) or next(filter(COMMIT.fullmatch, of_pipeline), None)


def _checked_out_commit(folder: Path) -> str | None:
    # A folder without tracked files only happens to be in a repository, such as that of a home.
    if not _git(folder, "ls-files"):
        return None
    lines = _git(folder, "status", "--porcelain=v2", "--branch", "--untracked-files=no")
    commit = next((each.split()[-1] for each in lines if each.startswith("# branch.oid ")), "")
    if not COMMIT.fullmatch(commit):
        return None
    return commit if all(each.startswith("#") for each in lines) else commit + DIRTY


def _git(folder: Path, *arguments: str) -> list[str]:
    """Return the lines that Git prints; none if it is missing, fails or is slow."""
    try:
        return subprocess.run(
            ["git", "--no-optional-locks", "-C", str(folder), *arguments],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            errors="replace",
            timeout=GIT_SECONDS,
            check=True,
        ).stdout.splitlines()
    except (OSError, subprocess.SubprocessError):
        return []
