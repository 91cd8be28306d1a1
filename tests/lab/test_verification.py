"""The verification reports every fault, with the host and a command that shows it."""

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from lab import commands
from tests.lab.rig import APP, Rig

pytestmark = pytest.mark.light

ENVIRONMENT = f"/etc/{APP}/{APP}.env"
CURRENT = f"/opt/{APP}/current"
UPSTREAM = f"/etc/nginx/conf.d/{APP}-upstream.conf"
CHANGE_JAR = f"cp -p {CURRENT}/app.jar /root/kept.jar && echo x >>{CURRENT}/app.jar"

# A reload returns before nginx has read its files, so it could already read the next fault.
RESTART = "systemctl restart nginx"
SERVER = f"$(sed -n 's/^ *server \\([^ ]*\\) .*/\\1/p' {UPSTREAM} | head -n 1)"
DISABLE_SERVER = f'sed -i "s/server {SERVER} .*/server {SERVER} down;/" {UPSTREAM} && {RESTART}'

SITE = f"/etc/nginx/sites-available/{APP}"
OPEN_ACTUATOR = f"sed -i '/location ~/s/actuator/elsewhere/' {SITE} && {RESTART}"


# The host, the commands that cause and repair the fault, and a part of its report.
FAULTS = (
    ("app1", f"chmod 0644 {ENVIRONMENT}", f"chmod 0600 {ENVIRONMENT}", "0640 or stricter"),
    ("app2", CHANGE_JAR, f"cp /root/kept.jar {CURRENT}/app.jar", "checksums for app.jar"),
    ("app2", f"systemctl disable -q {APP}", f"systemctl enable -q {APP}", "not enabled"),
    ("lb1", DISABLE_SERVER, "true", "every app server serves the same session"),
    ("lb1", OPEN_ACTUATOR, "true", "Actuator is not reachable for visitors"),
    ("lb1", "echo nonsense >/etc/nginx/conf.d/x.conf", "rm /etc/nginx/conf.d/x.conf", "x.conf"),
)


def test_verification_reports_each_of_several_faults(cluster: Rig) -> None:
    for host, cause, _, _ in FAULTS:
        cluster.run(host, cause)
    try:
        outcome = commands.verify(cluster.topology)
    finally:
        for host, _, repair, _ in FAULTS:
            cluster.run(host, repair)
    assert outcome.exit_code == 1, outcome.output
    # Each fault has its own section, with the host and a command. In CI, pytest repeats them all in
    # a summary.
    _, failures, _ = re.split(
        r"^={3,} FAILURES =*\n|^={3,} verification of", outcome.output, flags=re.MULTILINE
    )
    sections = re.split(r"^_{3,} .* _{3,}$", failures, flags=re.MULTILINE)[1:]
    drift = [section for section in sections if "as the last deploy has left it" in section]
    sections = [section for section in sections if section not in drift]
    assert len(sections) == len(FAULTS) and len(drift) == 3, failures
    for host, _, _, message in FAULTS:
        (section,) = (section for section in sections if message in section)
        assert f"{host}: " in section and "command:" in section


def test_verification_fails_if_another_profile_is_deployed(cluster: Rig) -> None:
    outcome = commands.verify(cluster.topology, "session_profile=sticky", flags=["-k", "sessions"])
    assert outcome.exit_code == 1
    assert "The site runs clustered, but session_profile is sticky." in outcome.output


def test_verification_reports_stopped_app_server(cluster: Rig) -> None:
    cluster.run("app1", f"systemctl stop {APP}")
    try:
        outcome = commands.verify(cluster.topology, flags=["-k", "app1"])
    finally:
        cluster.run("app1", f"systemctl start {APP}")
    assert outcome.exit_code == 1
    assert f"app1: {APP}.service is running and enabled at boot" in outcome.output


def test_verification_names_unreachable_host(cluster: Rig) -> None:
    cluster.run("redis1", "systemctl stop ssh")
    try:
        outcome = commands.verify(cluster.topology)
    finally:
        cluster.run("redis1", "systemctl start ssh")
    assert outcome.exit_code == 1
    assert "redis1 can't be reached over SSH" in outcome.output
    assert "INTERNALERROR" not in outcome.output


def test_verification_checks_the_target_of_a_link(cluster: Rig) -> None:
    file = f"/etc/nginx/sites-available/{APP}"
    cluster.run("lb1", f"mv {file} /etc/nginx/moved && ln -s /etc/nginx/moved {file}")
    try:
        outcome = commands.verify(cluster.topology, flags=["-k", "owners_and_modes"])
    finally:
        cluster.run("lb1", f"mv /etc/nginx/moved {file}")
    assert outcome.exit_code == 0, outcome.output


def test_verification_writes_reports_and_deletes_its_sessions(cluster: Rig, tmp_path: Path) -> None:
    report = tmp_path / "report.xml"
    keys = cluster.session_keys()
    outcome = commands.verify(cluster.topology, flags=[f"--junitxml={report}"])
    assert outcome.exit_code == 0, outcome.output
    suite = ElementTree.parse(report).getroot()[0]
    assert int(suite.attrib["tests"]) > 20
    assert suite.attrib["failures"] == suite.attrib["skipped"] == "0"
    # Sessions of earlier tests may expire meanwhile.
    assert cluster.session_keys() <= keys
    reported = commands.report(cluster.topology, report)
    assert reported.exit_code == 0, reported.output
    page = report.with_suffix(".html").read_text(encoding="utf-8")
    assert ", 0 failed" in page
    assert re.search(r"redis1: spring:session:sessions:\S+ exists", page)
    assert 'aria-label="all visitors, app2: ' in page
