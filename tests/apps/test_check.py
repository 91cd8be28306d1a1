"""`session-cluster check` passes sound apps, and names the cause in faulty ones."""

import fnmatch
import json
import os
import re
import subprocess
from pathlib import Path
from zipfile import ZipFile

import pytest

from lab.commands import BIN
from lab.counting import counter_jar
from lab.topology import PROJECT
from session_cluster.commands.check.processes import wait_until
from tests.apps.old_boot import notes
from tests.lab.guestbook import GUESTBOOK
from tests.lab.guides import Reader
from tests.lab.installed import InstalledKit
from tests.lab.redis_logins import REFUSED_LOGIN
from tests.lab.rig import JAR_BOOT4
from tests.lab.shop import SHOP
from tests.lab.stranger import journey

FAULTS = "tests/apps/faults/target/faults.jar"
NOTES = journey(
    [{"get": "/"}, {"post": "/", "form": {"text": "{unique}"}}, {"get": "/", "shows": "{unique}"}]
)
COMMAND = [str(BIN / "session-cluster"), "check"]


def check(jar, *data):
    """Return the JSON report, with a line for each finding in `lines`."""
    command = [*COMMAND, str(PROJECT / jar), "--json", *(f"--data={item}" for item in data)]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.stdout, ended.stderr
    print(ended.stdout)
    report = json.loads(ended.stdout)
    assert ended.returncode == (0 if report["passed"] else 1)
    line = "{severity} {kind}: {problem} {place}"
    return {**report, "lines": [line.format(**each) for each in report["findings"]]}


def failed_stages(report):
    return [stage for stage, result in report["stages"].items() if result != "passed"]


def causes(report):
    return [line for line in report["lines"] if " journey: " not in line]


def test_sample_app_has_no_problem():
    report = check(JAR_BOOT4)
    assert report["passed"] and not report["findings"] and not failed_stages(report)
    session = report["session"]
    assert 0 < session["attributes"]["uploadedImage"] < session["redis_bytes_per_request"]


@pytest.mark.thorough
def test_app_gets_its_files_and_its_env_file(tmp_path):
    # The report masks the env file's values, so this one must not occur in the expected finding.
    (tmp_path / "app.env").write_text("PROFILE=redirect,unused\n")
    (tmp_path / "own.yml").write_text("spring.profiles.include: ${PROFILE}\n")
    files = json.dumps({"application.yml": str(tmp_path / "own.yml")})
    report = check(FAULTS, NOTES, f"app_files={files}", f"app_env_file={tmp_path}/app.env")
    assert "redirects to http://localhost:8080" in causes(report)[0]


@pytest.mark.thorough
def test_app_may_refuse_a_second_login_of_the_test_user():
    steps = [{"post": "/login", "login": ["smoke", "secret"]}, {"get": "/", "shows": "Hello smoke"}]
    report = check(counter_jar("4"), journey(steps), 'app_environment={"LOGINS_REFUSE": "true"}')
    assert report["passed"] and not failed_stages(report)


# For each profile: the stages in which the journey fails, and a pattern for each cause.
EXPECTED = {
    "unserializable": (["clustered"], ["error serialization*Optional in the field*$Note.author*"]),
    "bean": ([], ["error serialization*$Note.author holds the bean beanInSession*would be null*"]),
    "redirect": (["sticky", "clustered"], ["error redirect*redirects to http://localhost:8080*"]),
    "state": (
        ["clustered"],
        [
            "warning state*kit.faults.LocalState.NOTES*",
            "warning state: Requests write files to ./notes/*LocalState.keep, line*",
            'warning state*the cache "notes" in memory*',
        ],
    ),
    "hidden": (
        [],
        [
            "error race: GET / sets*kit.faults.Hidden.read, line*",
            "error cookie*theme: it has Domain=localhost*",
            "error websocket*/chat opens at localhost, but answers 403*",
            'warning size*"preview" has 2.0 MB*',
        ],
    ),
}


@pytest.mark.thorough
@pytest.mark.parametrize("fault", EXPECTED)
def test_cause_of_each_fault_is_named(fault):
    stages, patterns = EXPECTED[fault]
    in_memory = 'spring_properties={"spring.cache.type": "simple"}'
    report = check(FAULTS, NOTES, f"spring_profiles={fault}", in_memory)
    assert failed_stages(report) == stages and not report["passed"]
    found = causes(report)
    assert len(found) == len(patterns), found
    assert [each for each in patterns if not fnmatch.filter(found, each)] == [], found


@pytest.mark.thorough
def test_guide_shows_what_is_printed_for_an_unserializable_attribute(tmp_path):
    reader = Reader(InstalledKit(BIN / "session-cluster", tmp_path))
    reader.add("production.py", 'lb = app = redis = ["192.0.2.1"]')
    settings = (f"app_jar = '{PROJECT / FAULTS}'", "spring_profiles = 'unserializable'", NOTES)
    reader.add("group_data/production.py", "\n".join(settings))
    reader.follow("check#", exit_codes={"check": 1})


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("mode", "patterns"),
    [
        ("", ["warning race: POST / loses its change*"]),
        ("on-set-attribute", ["error unsaved*POST / changes kit.faults.Pad.lines*"]),
        pytest.param("on-get-attribute", ["warning race*"] * 2, marks=pytest.mark.sweep),
    ],
)
def test_change_in_place_is_judged_by_the_save_mode(mode, patterns):
    properties = json.dumps({"spring.session.redis.save-mode": mode} if mode else {})
    report = check(FAULTS, NOTES, "spring_profiles=unsaved", f"spring_properties={properties}")
    assert report["passed"] == (mode != "on-set-attribute")
    for line, pattern in zip(causes(report), patterns, strict=True):
        assert fnmatch.fnmatch(line, pattern)


@pytest.mark.thorough
def test_app_without_spring_session_learns_what_would_break(tmp_path):
    with ZipFile(PROJECT / FAULTS) as old, ZipFile(tmp_path / "plain.jar", "w") as new:
        for item in old.infolist():
            if "spring-session" not in item.filename:
                new.writestr(item, old.read(item))
    report = check(tmp_path / "plain.jar", NOTES, "spring_profiles=unserializable")
    assert report["stages"]["clustered"] == "not run"
    missing, unserializable = report["lines"]
    assert "no Spring Session" in missing and "$Note.author" in unserializable


@pytest.mark.thorough
@pytest.mark.sweep
def test_shop_is_warned_of_its_database_and_of_concurrent_additions(monkeypatch):
    monkeypatch.setenv("SHOP_PASSWORD", "sesame-1234")
    report = check("tests/apps/shop/target/shop.jar", *SHOP)
    race, database = report["lines"]
    assert race.startswith("warning race: POST /shop/cart overwrites") and "CartPage.add" in race
    assert database.startswith("warning state") and "jdbc:h2:file:./data/shop" in database


@pytest.mark.thorough
@pytest.mark.sweep
def test_app_with_indexed_sessions_and_one_login_per_user_passes(monkeypatch):
    monkeypatch.setenv("GUESTBOOK_PASSWORD", "sesame-1234")
    assert check("tests/apps/guestbook/target/guestbook.jar", *GUESTBOOK)["passed"]


@pytest.mark.thorough
def test_app_that_does_not_start_gets_the_reason():
    report = check("tests/apps/shop/target/shop.jar", 'redis_key_prefixes=["prices::"]')
    assert not report["passed"] and "placeholder 'SHOP_PASSWORD'" in report["lines"][0]


@pytest.mark.thorough
def test_interrupted_check_leaves_nothing_behind(tmp_path):
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    with subprocess.Popen([*COMMAND, str(PROJECT / JAR_BOOT4)], env=environment) as process:
        wait_until(lambda: list(tmp_path.glob("*/sticky/nginx.pid")), 240)
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
        process.terminate()
    assert len(children) == 4
    assert not [child for child in children if Path("/proc", child).exists()]
    assert not list(tmp_path.iterdir())


@pytest.mark.thorough
@pytest.mark.parametrize("boot", ["2.7", pytest.param("3.1", marks=pytest.mark.sweep)])
def test_older_spring_boot_passes(tmp_path, boot):
    report = check(notes(tmp_path, boot, "redis"), NOTES)
    assert report["passed"] and not failed_stages(report)


@pytest.mark.thorough
def test_own_connection_factory_and_all_caches_are_named(tmp_path):
    report = check(notes(tmp_path, "3.1", "redis", "factory", "caches"), NOTES)
    text = " ".join(f"{each['problem']} {each['fix']}" for each in report["findings"])
    assert "kit.notes.RedisConfig creates its own" in text and "setUsername" in text
    assert 'redis_key_prefixes = ["prices::", "rates::", "taxes::"]' in text
    assert report["stages"]["clustered"] == "failed" and re.search(REFUSED_LOGIN, text)
