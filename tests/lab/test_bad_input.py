"""Problems that a deploy reports before it changes anything: a clear message and exit code 1."""

import shutil
from pathlib import Path
from zipfile import ZipFile

import pytest

from lab.topology import PROJECT
from tests.lab import releases
from tests.lab.rig import JAR_BOOT4, Rig


def assert_refused(cluster: Rig, *data: str, errors: list[str], **options: object) -> None:
    """Check that a deploy is refused with these errors, and that the site runs as before."""
    before = cluster.started()
    outcome = cluster.deploy(*data, **options)
    assert outcome.exit_code == 1, outcome.output
    assert "Traceback" not in outcome.output
    for error in errors:
        assert error in outcome.output
    assert cluster.started() == before
    cluster.serves()


@pytest.fixture
def another_release(tmp_path: Path) -> str:
    """Write another release, the sample app with one more file, and return its setting."""
    jar = tmp_path / "another.jar"
    shutil.copy(PROJECT / JAR_BOOT4, jar)
    with ZipFile(jar, "a") as archive:
        archive.writestr("another-release", "")
    return f"app_jar={jar}"


@pytest.mark.core
@pytest.mark.parametrize(
    ("setting", "error"),
    [
        ("sesion_profile=sticky", "sesion_profile is not a setting: did you mean session_profile?"),
        ("session_profile=local", "loses sessions: set allow_session_loss=true"),
    ],
)
def test_deploy_refuses_bad_setting_and_changes_no_files(
    deployed: Rig, setting: str, error: str
) -> None:
    files = deployed.files()
    assert_refused(deployed, setting, errors=[error])
    assert deployed.files() == files


def test_deploy_refuses_jar_with_its_own_redis_url(deployed: Rig, tmp_path: Path) -> None:
    url = b"\nspring.data.redis.url: redis://192.0.2.1\n"
    jar = releases.release(tmp_path / "url.jar", change=lambda text: text + url)
    name = "spring.data.redis.url in BOOT-INF/classes/application-prod.yml"
    assert_refused(deployed, jar, errors=[name, "spring_profiles (prod)"])


def test_deploy_refuses_limit_flag(deployed: Rig) -> None:
    assert_refused(deployed, errors=["--limit is refused: it "], flags=["-y", "--limit=app1"])


def test_deploy_refuses_missing_inventory(deployed: Rig) -> None:
    assert_refused(deployed, errors=["nowhere.py is not a file"], inventory=Path("nowhere.py"))


@pytest.mark.core
def test_deploy_names_unreachable_host(deployed: Rig) -> None:
    deployed.run("redis1", "systemctl stop ssh")
    try:
        assert_refused(
            deployed, errors=["Nothing was changed. redis1 does not answer at", "firewall"]
        )
    finally:
        deployed.run("redis1", "systemctl start ssh")


def test_deploy_names_host_with_changed_ssh_key(deployed: Rig) -> None:
    known_hosts = deployed.topology.state / "known_hosts"
    known = known_hosts.read_text()
    lines = {line.split()[0]: line for line in known.splitlines()}
    keys = {address: line.split()[1:] for address, line in lines.items()}
    app1, app2 = deployed.address("app1"), deployed.address("app2")
    keys[app1] = keys[app2]
    known_hosts.write_text("".join(f"{name} {' '.join(key)}\n" for name, key in keys.items()))
    try:
        errors = [
            "Nothing was changed. app1 has a different SSH host key",
            f"ssh-keygen -R {app1} -f",
        ]
        assert_refused(deployed, errors=errors)
    finally:
        known_hosts.write_text(known)


def test_deploy_names_process_that_uses_its_port(deployed: Rig) -> None:
    deployed.run("lb1", "systemd-run -q --unit=squatter systemd-socket-activate -l 8081 cat")
    deployed.run("lb1", "until ss -Hltn 'sport = :8081' | grep -q .; do :; done")
    try:
        errors = ["[lb1]", "port 8081 is in use by systemd-socket", "another http_port"]
        assert_refused(deployed, "http_port=8081", errors=errors)
    finally:
        deployed.run("lb1", "systemctl stop squatter")


def test_deploy_names_host_with_full_disk(deployed: Rig, another_release: str) -> None:
    mount = "mkdir -p /mnt/full && mount -t tmpfs -o size=250m tmpfs /mnt/full"
    deployed.run("app2", f"{mount} && cp -a /opt/. /mnt/full && mount --bind /mnt/full /opt")
    try:
        errors = ["[app2]", "/opt has", "MB free, the deploy needs", "free up space"]
        assert_refused(deployed, another_release, errors=errors)
    finally:
        deployed.run("app2", "umount /opt && umount /mnt/full && rmdir /mnt/full")


def test_deploy_refuses_too_old_or_missing_java(deployed: Rig, tmp_path: Path) -> None:
    files = deployed.files()
    newer = releases.for_java(tmp_path / "newer.jar", 21)
    errors = ["[app1]", "[app2]", "app_jar is built for Java 21, but", "provides Java 17: build it"]
    assert_refused(deployed, newer, errors=errors)
    missing = "java_command=/opt/nowhere/bin/java"
    errors = [
        "[app1]",
        "[app2]",
        "java_command is '/opt/nowhere/bin/java': there is no such program",
    ]
    assert_refused(deployed, newer, missing, errors=errors)
    assert deployed.files() == files


def test_deploy_refuses_hosts_without_sudo(deployed: Rig, tmp_path: Path) -> None:
    text = (PROJECT / "inventory/lab.py").read_text(encoding="utf-8")
    inventory = tmp_path / "lab.py"
    drop = "for group in _groups.values():\n    for _, data in group:\n        del data['_sudo']\n"
    inventory.write_text(f"import sys\nsys.path.insert(0, {str(PROJECT)!r})\n{text}\n{drop}")
    errors = ["commands run as admin: expected root; set `_sudo` to True"]
    assert_refused(deployed, errors=errors, inventory=inventory)
