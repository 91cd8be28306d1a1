"""No command prints a secret, even if an unexpected exception quotes all of them."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from roles.engine.folders import KIT
from roles.engine.known_secrets import masked_failure
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import INVENTORY
from tests.unit.doubles.forked import NO_CONNECTION, run_forked

# Every secret contains this text, which no escaping changes.
MARK = "XKCD"
EXPORTED = {
    "SUDO": "Grüezi-XKCD",
    "PAY": "first 'line' XKCD\nsecond \"line\" XKCD",
    "TESTER": "journey\\XKCD",
    "SCRATCH": "scratch-XKCD",
}
SETTINGS = """
sudo_password_from, scratch_database_password_from = "SUDO", "SCRATCH"
scratch_database_url = "jdbc:postgresql://localhost/scratch"
ssh_password, ssh_key_password = "login-XKCD", "phrase-XKCD"
app_secrets, app_env_file, app_files = ["PAY"], "app.env", {"application.yml": "app.yml"}
spring_properties = {"mail": {"password": "property-XKCD"}}
journey = [{"get": "/", "login": ["tester", "{env:TESTER}"]}, {"get": "/", "shows": "tester"}]
"""
IN_FILES = ["login-XKCD", "phrase-XKCD", "property-XKCD", "queue-XKCD", "file-XKCD"]
FAULT = """
import json, logging, os

def secrets():
    return json.loads(os.environ["ALL_SECRETS"])

def fail(*given):
    raise RuntimeError("injected", given, [each.encode() for each in secrets()], *secrets())
"""
CHECKS = """
import pytest

@pytest.fixture
def broken():
    fail(secrets())

def test_own_exception():
    unknown = "only a local variable " + "xkcd".upper()
    try:
        fail(secrets())
    except RuntimeError as error:
        raise ValueError(*secrets()) from error

def test_own_fixture(broken): pass

def test_own_assertion():
    print(*secrets())
    logging.getLogger("testinfra").debug("RUN %s", secrets())
    assert secrets() == []

def test_own_skip():
    pytest.skip(str(secrets()))
"""


@pytest.fixture
def site(tmp_path: Path) -> Path:
    files = {
        "production.py": INVENTORY.read_text(),
        "group_data/production.py": SETTINGS,
        "app.env": "QUEUE=queue-XKCD",
        "app.yml": "shop.token: file-XKCD",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def environment() -> dict[str, str]:
    secrets = json.dumps([*EXPORTED.values(), *IN_FILES])
    return {"PATH": os.environ["PATH"], **EXPORTED, "ALL_SECRETS": secrets}


def failure_of(site: Path, *arguments: str) -> str:
    ended = run_forked(
        "session-cluster", *arguments, cwd=site, env=environment(), merges_output=True
    )
    assert ended.returncode, ended.stdout
    return ended.stdout


def assert_masked(text: str, site: Path, expected: str = "injected") -> None:
    assert expected in text and MARK not in text.replace(str(site), ""), text


@pytest.mark.parametrize("option", ["--tb=auto", "--tb=native", "--full-trace"])
def test_exception_in_a_check_of_verify(site, option):
    (site / "test_mine.py").write_text(FAULT + CHECKS)
    reports = ("--junitxml=report.xml", "-o", "junit_logging=all", "--log-file=log", "-rA")
    options = ("-k", "test_own_", "-l", "-vv", "--log-level=DEBUG", option, *reports)
    output = failure_of(site, "verify", "production.py", "test_mine.py", NO_CONNECTION, *options)
    assert "2 failed, 1 skipped" in output
    assert_masked(output, site)
    assert_masked((site / "log").read_text(), site, "RUN")
    assert_masked((site / "report.xml").read_text(), site)


@pytest.mark.parametrize(
    "code", ["fail()", "def pytest_collection_finish(): fail()", "def pytest_unconfigure(): fail()"]
)
def test_exception_outside_the_checks_of_verify(site, code):
    (site / "mine").mkdir()
    (site / "mine" / ("test_mine.py" if code == "fail()" else "conftest.py")).write_text(
        FAULT + code
    )
    output = failure_of(site, "verify", "production.py", "mine", NO_CONNECTION, "--collect-only")
    assert_masked(output, site)


@pytest.mark.thorough
def test_exception_in_pytest_that_runs_without_the_kits_command(site):
    (site / "test_mine.py").write_text(FAULT + CHECKS)
    inventory = (f"--inventory={site / 'production.py'}", NO_CONNECTION)
    own = (str(site / "test_mine.py"), "-k", "test_own_", "-l", "--tb=long")
    command = [sys.executable, "-m", "pytest", "tests/verify", *inventory, *own]
    ended = subprocess.run(
        command, cwd=KIT, env=environment(), capture_output=True, text=True, check=False
    )
    assert_masked(ended.stdout + ended.stderr, site)


@pytest.mark.parametrize(
    "fault",
    [
        "fail()",
        "gevent.spawn(fail, *secrets()).get()",
        "thread = threading.Thread(target=fail); thread.start(); thread.join(); sys.exit(1)",
        "raise RefusedError(f'injected {secrets()}')",
    ],
)
def test_exception_in_pyinfra(site, fault):
    # The injected code runs in place of the first connection.
    (site / "production.py").write_text(f"{INVENTORY.read_text()}\nimport fault\n")
    (site / "fault.py").write_text(
        f"{FAULT}\nimport gevent, pyinfra_cli.cli, sys, threading\n"
        "from roles.engine.errors import RefusedError\n"
        f"def connect_all(state): {fault}\npyinfra_cli.cli.connect_all = connect_all\n"
    )
    assert_masked(failure_of(site, "status", "production.py", NO_CONNECTION, "--debug"), site)
    for log in site.glob("pyinfra-debug.log"):
        assert_masked(log.read_text(), site)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ('app_environment = {"DB_PASSWORD": 8150815081.5}', "app_environment is ***"),
        ('app_environment = {"DB_PASSWORD": "a\\nXKCD"}', "app_environment is"),
        ('spring_properties = ["db.password=hunter-XKCD"]', "spring_properties is"),
        ('spring_properties = {"db.password": "hunter-XKCD" "a": 1}', "not valid Python"),
    ],
)
def test_mistake_in_a_setting(site, line, expected):
    (site / "group_data/production.py").write_text(line)
    assert_masked(failure_of(site, "status", "production.py", NO_CONNECTION), site, expected)


def test_password_from_a_redis_host_is_known(monkeypatch):
    hosts = AnsweringHosts(monkeypatch)
    hosts.answers["redis_password"] = ["current-XKCD", "next-XKCD"]
    hosts.run().redis.password()
    assert masked_failure("current-XKCD next-XKCD") == "*** ***"
