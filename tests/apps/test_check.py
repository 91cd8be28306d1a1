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
from lab.topology import PROJECT
from session_cluster.commands.check.processes import wait_until
from session_cluster.shared.cluster.validation import SAMPLE_JOURNEY
from tests.apps.local_check import COMMAND, NOTES, check, failed_stages
from tests.apps.old_boot import notes
from tests.lab.guides import Reader
from tests.lab.installed import InstalledKit
from tests.lab.redis_logins import REFUSED_LOGIN
from tests.lab.releases import MAIN_CLASS, as_war, release
from tests.lab.rig import JAR_BOOT4

pytestmark = pytest.mark.thorough
FAULTS = "tests/apps/faults/target/faults.jar"
WITHOUT_SPRING = """package kit.sample;
public class ImageStudio {
    public static void main(String[] arguments) throws Exception {
        int port = Integer.parseInt(System.getenv("SERVER_PORT"));
        var server = new java.net.ServerSocket(port, 50, java.net.InetAddress.getLoopbackAddress());
        while (true) server.accept().close();
    }
}"""


def assert_causes(report, *patterns):
    """Check that each pattern matches a finding, and that only the journey has other findings."""
    causes = [line for line in report["lines"] if line.split()[1] != "journey:"]
    assert len(causes) == len(patterns), causes
    assert [each for each in patterns if not fnmatch.filter(causes, each)] == [], causes


def test_sample_app_has_no_problem_as_a_war(tmp_path):
    """A host starts a WAR with Boot's launcher. The other apps here are extracted JARs."""
    as_war(tmp_path / "app.war")
    report = check(tmp_path / "app.war", f"journey={json.dumps(SAMPLE_JOURNEY)}")
    assert report["passed"] and not report["findings"] and not failed_stages(report)
    session = report["session"]
    assert 0 < session["attributes"]["uploadedImage"] < session["redis_bytes_per_request"]


def test_app_gets_its_files_and_its_env_file_and_faults_that_no_journey_shows_are_named(tmp_path):
    # The report masks the env file's values, so this one must not occur in the expected findings.
    (tmp_path / "app.env").write_text("PROFILE=hidden,unused\n")
    (tmp_path / "own.yml").write_text("spring.profiles.include: ${PROFILE}\n")
    files = json.dumps({"application.yml": str(tmp_path / "own.yml")})
    report = check(FAULTS, NOTES, f"app_files={files}", f"app_env_file={tmp_path}/app.env")
    assert not report["passed"] and not failed_stages(report)
    assert_causes(
        report,
        "error race: GET / sets*kit.faults.Hidden.read, line*",
        "error serialization*$Signature.author holds the bean hidden*would be null*",
        "error cookie*theme: it has Domain=localhost*",
        "error websocket*/chat opens at localhost, but answers 403*",
        'warning size*"preview" has 2.0 MB*',
    )


@pytest.mark.sweep
def test_state_that_only_one_server_has_is_named():
    in_memory = 'spring_properties={"spring.cache.type": "simple"}'
    report = check(FAULTS, NOTES, "spring_profiles=state", in_memory)
    assert not report["passed"] and failed_stages(report) == ["clustered"]
    assert_causes(
        report,
        "warning state*kit.faults.LocalState.NOTES*",
        "warning state: Requests write files to ./notes/*LocalState.keep, line*",
        'warning state*the cache "notes" in memory*',
    )


def test_guide_shows_what_is_printed_for_an_unserializable_attribute(tmp_path):
    reader = Reader(InstalledKit(BIN / "session-cluster", tmp_path))
    reader.add("production.py", 'lb = app = redis = ["192.0.2.1"]')
    settings = (f"app_jar = '{PROJECT / FAULTS}'", "spring_profiles = 'unserializable'", NOTES)
    reader.add("group_data/production.py", "\n".join(settings))
    reader.follow("check#", exit_codes={"check": 1})


@pytest.mark.sweep
def test_change_in_place_is_an_error_if_the_save_mode_loses_it():
    properties = json.dumps({"spring.session.redis.save-mode": "on-set-attribute"})
    report = check(FAULTS, NOTES, "spring_profiles=unsaved", f"spring_properties={properties}")
    assert not report["passed"]
    assert_causes(report, "error unsaved*POST / changes kit.faults.Pad.lines*")


@pytest.mark.sweep
def test_app_without_spring_session_learns_what_would_break(tmp_path):
    with ZipFile(PROJECT / FAULTS) as old, ZipFile(tmp_path / "plain.jar", "w") as new:
        for item in old.infolist():
            if "spring-session" not in item.filename:
                new.writestr(item, old.read(item))
    report = check(tmp_path / "plain.jar", NOTES, "spring_profiles=unserializable")
    assert report["passed"] and report["stages"]["clustered"] == "not run"
    missing, unserializable = report["lines"]
    assert "no Spring Session" in missing and "$Note.author" in unserializable


def test_app_that_does_not_start_gets_the_reason():
    report = check("tests/apps/shop/target/shop.jar", 'redis_key_prefixes=["prices::"]')
    assert not report["passed"] and "placeholder 'SHOP_PASSWORD'" in report["lines"][0]


def test_app_that_runs_without_the_library_fails_at_once(tmp_path):
    source = tmp_path / "ImageStudio.java"
    source.write_text(WITHOUT_SPRING)
    subprocess.run(["javac", "--release", "17", source], check=True, timeout=60)
    release(tmp_path / "app.jar", MAIN_CLASS, lambda _: source.with_suffix(".class").read_bytes())
    report = check(tmp_path / "app.jar", "readiness_timeout=600")
    assert not report["passed"] and "runs without the kit's library" in report["lines"][0]


def test_interrupted_check_leaves_nothing_behind(tmp_path):
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    with subprocess.Popen([*COMMAND, str(PROJECT / JAR_BOOT4)], env=environment) as process:
        wait_until(lambda: list(tmp_path.glob("*/sticky/nginx.pid")), 240)
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
        process.terminate()
    assert len(children) == 4
    assert not [child for child in children if Path("/proc", child).exists()]
    assert not list(tmp_path.iterdir())


@pytest.mark.sweep
def test_own_connection_factory_and_all_caches_are_named(tmp_path):
    listed = 'redis_key_prefixes=["prices::"]'
    report = check(notes(tmp_path, "3.1", "redis", "factory", "caches"), NOTES, listed)
    text = " ".join(f"{each['problem']} {each['fix']}" for each in report["findings"])
    assert "kit.notes.RedisConfig creates its own" in text and "setUsername" in text
    assert 'redis_key_prefixes = ["prices::", "rates::", "taxes::"]' in text
    assert report["stages"]["clustered"] == "failed" and re.search(REFUSED_LOGIN, text)
