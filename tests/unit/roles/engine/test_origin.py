"""The person and the commit of a run, in a pipeline and in an operator's project."""

import subprocess

import pytest

from roles.engine.origin import COMMIT_VARIABLES, PERSON_VARIABLES, project_commit
from roles.engine.steps.lock import new_lock

SHA = "3f9c2ab0" * 5


@pytest.fixture(autouse=True)
def outside_a_pipeline(monkeypatch):
    for name in (*PERSON_VARIABLES, *COMMIT_VARIABLES):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("LOGNAME", "runner")
    monkeypatch.setattr("socket.gethostname", lambda: "vm")


def git(folder, *arguments):
    author = ("-c", "user.name=Ann", "-c", "user.email=ann@example.org", "-c", "commit.gpgsign=no")
    return subprocess.check_output(["git", *author, *arguments], cwd=folder, text=True).strip()


@pytest.fixture
def project(tmp_path):
    (tmp_path / "production.py").write_text("app = []\n")
    git(tmp_path, "init", "-q")
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "-qm", "Add the inventory")
    return tmp_path


@pytest.mark.parametrize(
    ("variables", "who"),
    [
        ({}, "runner@vm"),
        ({"GITHUB_ACTOR": "ann"}, "ann via GitHub (runner@vm)"),
        ({"GITHUB_ACTOR": "ann", "GITHUB_TRIGGERING_ACTOR": "bo"}, "bo via GitHub (runner@vm)"),
        ({"GITLAB_USER_LOGIN": "a\x1b[2J\nb"}, r"a\x1b[2J\nb via GitLab (runner@vm)"),
    ],
)
def test_lock_names_the_person_of_a_pipeline(monkeypatch, variables, who):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert new_lock("deploy").holder == who


@pytest.mark.parametrize("variable", ["GITHUB_SHA", "CI_COMMIT_SHA"])
def test_commit_of_the_pipeline_counts_if_git_cannot_tell(monkeypatch, project, variable):
    monkeypatch.setenv(variable, SHA)
    monkeypatch.setenv("PATH", str(project))
    assert project_commit(project) == SHA


def test_commit_is_that_of_the_checkout(monkeypatch, project):
    monkeypatch.setenv("GITHUB_SHA", SHA)
    (project / "report.html").touch()
    assert project_commit(project) == git(project, "rev-parse", "HEAD")


def test_uncommitted_change_is_marked(project):
    (project / "production.py").write_text("app = ['app1']\n")
    assert project_commit(project) == f"{git(project, 'rev-parse', 'HEAD')}-dirty"


def test_folder_that_the_repository_does_not_track_has_no_commit(project):
    (project / "site").mkdir()
    assert project_commit(project / "site") is None


def test_commit_is_unknown_without_git(monkeypatch, project):
    monkeypatch.setenv("GITHUB_SHA", "no commit")
    monkeypatch.setenv("PATH", str(project))
    assert project_commit(project) is None
