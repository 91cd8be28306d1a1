"""The check that an app server's Java can run the JAR."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from pyinfra.context import ctx_host

from roles.app.java import java_error, packaged_java
from roles.errors import RefusedError
from roles.hosts import steps as base
from roles.hosts.packages import packages
from roles.run.run import Work
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import (
    ARTIFACT,
    FRESH_HOST,
    KEPT_REVISIONS,
    cluster,
    survey,
    write_jar,
)

MESSAGE = (
    "app_jar is built for Java 21, but java_package=default-jre-headless provides Java 17: build "
    "it for 17, or install a newer Java on the app servers and set java_command to its path."
)
VENDOR_JAVA = "/opt/jdk/bin/java"


def reason(needed: int | None, host: str = "app1", java_command: str = "", **found: Any) -> Any:
    configured = cluster(java_command=java_command)
    artifact = replace(ARTIFACT, java=needed)
    return java_error(configured, configured.member(host), survey(**found), artifact)


@pytest.mark.parametrize("needed", [None, 8, 17])
def test_new_enough_java_is_accepted(needed: int | None) -> None:
    assert reason(needed) is None
    assert reason(needed, java="/usr/lib/jvm/java/bin/java", java_version=17) is None


def test_too_old_java_is_refused_even_before_it_is_installed() -> None:
    assert reason(21) == MESSAGE
    assert reason(21, java="/usr/lib/jvm/java/bin/java", java_version=17) == MESSAGE
    assert reason(21, system_version="13") is None
    assert reason(21, java="/usr/lib/jvm/java/bin/java", java_version=21) is None
    assert reason(21, host="redis1") is None


def test_java_command_is_checked_instead_of_the_package() -> None:
    assert reason(21, java_command=VENDOR_JAVA, java=VENDOR_JAVA, java_version=25) is None
    too_old = reason(21, java_command=VENDOR_JAVA, java=VENDOR_JAVA, java_version=11)
    assert f"but java_command={VENDOR_JAVA} provides Java 11: build it for 11, or" in too_old
    # Its version is unknown.
    assert reason(21, java_command=VENDOR_JAVA, java=VENDOR_JAVA) is None


@pytest.mark.parametrize("needed", [None, 17])
def test_missing_java_command_is_refused(needed: int | None) -> None:
    assert reason(needed, java_command=VENDOR_JAVA) == (
        "java_command is '/opt/jdk/bin/java': there is no such program that the app can run (its "
        "sandbox hides home folders and the host's /tmp). Install it, or set another path."
    )
    assert reason(needed, java_command=VENDOR_JAVA, host="redis1") is None


@pytest.mark.parametrize(
    ("package", "system", "java"),
    [
        ("default-jre-headless", ("debian", "12"), 17),
        ("default-jdk", ("debian", "13"), 21),
        ("default-jre", ("ubuntu", "22.04"), 11),
        ("openjdk-25-jre-headless", ("debian", "13"), 25),
        ("temurin-21-jdk", ("ubuntu", "26.04"), 21),
        # Unknown until they are installed.
        ("default-jre", ("ubuntu", "26.04"), None),
        ("java-runtime", ("debian", "12"), None),
    ],
)
def test_java_version_is_derived_from_known_packages(
    package: str, system: tuple[str, str], java: int | None
) -> None:
    assert packaged_java(package, survey(system=system[0], system_version=system[1])) == java


@pytest.mark.parametrize(("work", "is_refused"), [("deploy", True), ("rollback", False)])
def test_java_is_checked_before_deploys_but_not_before_rollbacks(
    work: Work, is_refused: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    jar = write_jar(tmp_path / "site.jar", classes={"BOOT-INF/classes/Site.class": 21})
    hosts = AnsweringHosts(monkeypatch)
    hosts.surveys = {"app1": [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]}
    run = hosts.run(work, app_jar=str(jar))
    member = run.cluster.app[0]
    with ctx_host.use(run.host(member)):
        checking = base.check_host._inner(run=run, member=member)
        if is_refused:
            with pytest.raises(RefusedError, match=f"app1: {MESSAGE}"):
                list(checking)
        else:
            assert list(checking) == []


@pytest.mark.parametrize(("java", "runs"), [(17, False), (21, True)])
def test_java_of_unknown_version_is_checked_after_installation(
    java: int, runs: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    jar = write_jar(tmp_path / "site.jar", classes={"BOOT-INF/classes/Site.class": 21})
    hosts = AnsweringHosts(monkeypatch)
    run = hosts.run(app_jar=str(jar), java_package="java-runtime")
    member = run.cluster.app[0]
    host = run.host(member)
    with ctx_host.use(host):
        assert list(base.check_host._inner(run=run, member=member)) == []
    found = f"{FRESH_HOST}\njava /usr/lib/jvm/it/bin/java\njava_version {java}"
    hosts.surveys["app1"] = found.splitlines()
    assert base._survey_again(host.state, host, run, member) is runs


def test_java_package_is_not_installed_if_java_command_is_set() -> None:
    for command, package in {"": {"default-jre-headless"}, VENDOR_JAVA: set()}.items():
        configured = cluster(java_command=command)
        needed = set(packages(configured, configured.app[0], set()))
        assert needed & {"default-jre-headless"} == package
        assert "curl" in needed
