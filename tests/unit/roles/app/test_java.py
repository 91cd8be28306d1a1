"""The check that an app server's Java can run the JAR."""

from dataclasses import replace
from typing import Any

import pytest

from roles.app.facts import AppFacts
from roles.app.java import choose_java, java_error, missing_libraries, packaged_java
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.role import ARTIFACT, role_facts

MESSAGE = (
    "app_jar is built for Java 21, but java_package=default-jre-headless provides Java 17: build "
    "it for 17, or install that Java from a vendor such as Eclipse Temurin on each app server, "
    "and set java_command to its path, because the kit knows no such package in Debian 12."
)
VENDOR_JAVA = "/opt/jdk/bin/java"


def reason(needed: int | None, java_command: str = "", **found: Any) -> Any:
    artifact = replace(ARTIFACT, java=needed)
    return java_error(
        app_settings(java_command=java_command), role_facts(AppFacts, **found), artifact
    )


@pytest.mark.parametrize("needed", [None, 8, 17])
def test_new_enough_java_is_accepted(needed: int | None) -> None:
    assert reason(needed) is None
    assert reason(needed, java="/usr/lib/jvm/java/bin/java", java_version=17) is None


def test_too_old_java_is_refused_even_before_it_is_installed() -> None:
    assert reason(21) == MESSAGE
    assert reason(21, java="/usr/lib/jvm/java/bin/java", java_version=17) == MESSAGE
    assert reason(21, system_version="13") is None
    assert reason(21, java="/usr/lib/jvm/java/bin/java", java_version=21) is None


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


@pytest.mark.parametrize(
    ("package", "system", "java"),
    [
        ("default-jre-headless", ("debian", "12"), 17),
        ("default-jdk", ("debian", "13"), 21),
        ("default-jre", ("ubuntu", "22.04"), 11),
        ("openjdk-25-jre-headless", ("debian", "13"), 25),
        ("temurin-21-jdk", ("ubuntu", "26.04"), 21),
        ("default-jre", ("ubuntu", "26.04"), 25),
        # Unknown until they are installed.
        ("default-jre", ("ubuntu", "28.04"), None),
        ("java-runtime", ("debian", "12"), None),
    ],
)
def test_java_version_is_derived_from_known_packages(
    package: str, system: tuple[str, str], java: int | None
) -> None:
    facts = role_facts(AppFacts, system=system[0], system_version=system[1])
    assert packaged_java(package, facts) == java


@pytest.mark.parametrize(
    ("version", "needed", "package"),
    [("22.04", 17, "openjdk-17"), ("24.04", 17, "default"), ("24.04", 23, "openjdk-25")],
)
def test_oldest_java_that_runs_the_jar_is_chosen_and_kept_by_rollbacks(version, needed, package):
    settings, host = app_settings(), role_facts(AppFacts, system="ubuntu", system_version=version)
    java = choose_java(settings, host, replace(ARTIFACT, java=needed))
    assert java.package == f"{package}-jre-headless"
    assert choose_java(settings, replace(host, running_java_version=java.version), None) == java


@pytest.mark.parametrize(
    ("system", "version", "changes", "sound"),
    [
        ("debian", "12", {}, ["libasound2"]),
        ("ubuntu", "22.04", {}, ["libasound2"]),
        ("debian", "13", {}, ["libasound2t64"]),
        ("ubuntu", "24.04", {"java_package": "openjdk-25-jre-headless"}, ["libasound2t64"]),
        ("debian", "13", {"java_package": "temurin-21-jre"}, []),
        ("debian", "13", {"java_command": VENDOR_JAVA}, []),
    ],
)
def test_only_the_distributions_java_gets_libraries(system, version, changes, sound):
    facts = role_facts(AppFacts, system=system, system_version=version)
    missing = missing_libraries(app_settings(**changes), facts)
    assert missing[-1:] == sound and ("libfontconfig1" in missing) == bool(sound)
