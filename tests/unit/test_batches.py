"""The queue of tests: real runs of pytest on a small suite whose labs only write a diary."""

import os
import shutil
import subprocess
import sys

import pytest

from lab.topology import PROJECT

pytestmark = pytest.mark.thorough
LAB = """
import os, pytest

def note(text):
    with open("diary", "a") as diary:
        print(os.environ["PYTEST_XDIST_WORKER"], text, file=diary)

@pytest.fixture(scope="session")
def shared():
    note("up")
    yield
    note("down")

@pytest.fixture
def settled(shared, request):
    note(request.node.name)

@pytest.fixture
def cluster(settled): ...

@pytest.fixture
def sticky(settled): ...
"""
LIGHT = "import pytest\npytestmark = pytest.mark.light\n"
FILES = {
    "lab/conftest.py": LAB,
    "lab/test_a.py": "def test_a_sticky(sticky): ...\ndef test_a(cluster): ...",
    "lab/test_b.py": "def test_b(cluster): ...",
    "lab/test_c.py": f"{LIGHT}def test_c(cluster): assert False, 'the cause'",
    **{f"lab/test_own_{name}.py": "def test_own(): ..." for name in "abcdef"},
    **{f"unit/test_quick_{number}.py": "def test_quick(): ..." for number in range(20)},
}


def run(folder, workers):
    """Return the lines of the labs' diary, and the log."""
    for name, text in FILES.items():
        (folder / "tests" / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / "tests" / name).write_text(text)
    shutil.copy(PROJECT / "tests/conftest.py", folder)
    (folder / "pytest.ini").write_text("[pytest]\nmarkers = light")
    options = [f"-n{workers}", "--dist=loadscope", "--progress=run"]
    ended = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", *options, "tests/unit", "tests/lab"],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(PROJECT)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert "1 failed, 29 passed" in ended.stdout, ended.stdout + ended.stderr
    return (folder / "diary").read_text().splitlines(), (folder / "run.log").read_text()


def test_lab_lasts_for_its_batch_whose_tests_are_ordered_by_starting_state(tmp_path):
    diary, log = run(tmp_path, 1)
    spring, light = ["up", "test_a", "test_b", "test_a_sticky", "down"], ["up", "test_c", "down"]
    assert diary == [f"gw0 {line}" for line in spring + light]
    assert "AssertionError: the cause" in log
    assert "30/30" in log.splitlines()[-1] and "test_quick" in log.splitlines()[-1]
    durations = (tmp_path / "run.durations").read_text().splitlines()
    assert durations[0].split()[1] == "tests/lab/test_a.py::test_a"


def test_third_worker_starts_after_the_last_test_with_a_jvm(tmp_path):
    _, log = run(tmp_path, 3)
    results = [line.split() for line in log.splitlines() if " load " in line]
    workers = [words[5] for words in results]
    has_jvm = [not words[-1].endswith(("test_c", "test_quick")) for words in results]
    end = len(has_jvm) - has_jvm[::-1].index(True)
    assert (len(set(workers[:end])), len(set(workers))) == (2, 3)
