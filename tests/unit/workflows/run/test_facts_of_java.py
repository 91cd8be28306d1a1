"""facts.sh finds the Java that the app uses, and its version."""

from pathlib import Path

import pytest

from tests.unit.doubles.folder_host import FolderHost

pytestmark = pytest.mark.thorough

# Runs the command as the current user instead of the given one.
SETPRIV = """#!/bin/sh
while [ "$1" != -- ]; do shift; done
shift
exec "$@"
"""


@pytest.mark.parametrize(
    ("files", "found"),
    [
        # Packages that contain Java or its folder, and packages that don't.
        ("/.\n/usr\n/usr/bin\n{java}\n{java}/bin/java", True),
        ("/usr/lib/jvm\n{java}", True),
        ("/usr\n/usr/bin\n/usr/share/doc", False),
        ("", False),
    ],
)
def test_java_is_found_through_files_of_its_package(
    host: FolderHost, files: str, found: bool
) -> None:
    java = next(path for path in Path("/usr/lib/jvm").iterdir() if (path / "bin/java").exists())
    listing = files.format(java=java)
    host.write("bin/dpkg", f"#!/bin/sh\necho '{listing}'\n").chmod(0o755)
    expected = str((java / "bin/java").resolve())
    reported = host.facts()
    assert reported.java == (expected if found else None)
    assert (reported.java_version is not None and reported.java_version >= 17) is found


@pytest.mark.parametrize(
    ("reported", "version"),
    [("17.0.15", 17), ("21", 21), ("25-ea", 25), ("1.8.0_392", 8), ("none", None)],
)
def test_java_version_is_read_from_release_file_or_command(
    host: FolderHost, reported: str, version: int | None
) -> None:
    host.write("bin/setpriv", SETPRIV).chmod(0o755)
    java = host.write("jdk/bin/java", "#!/bin/sh\nexit 1\n")
    java.chmod(0o755)
    (host.folder / "java").symlink_to(java)
    release = host.write("jdk/release", f'JAVA_VERSION="{reported}"\nJAVA_VERSION_DATE="2025"\n')
    found = host.facts(java_command=str(host.folder / "java"))
    # The configured path, because the target of the link may change.
    assert (found.java, found.java_version) == (str(host.folder / "java"), version)
    release.unlink()
    java.write_text(f"#!/bin/sh\necho 'openjdk version \"{reported}\" 2025' >&2\n")
    assert host.facts(java_command=str(java)).java_version == version


@pytest.mark.parametrize("state", ["missing", "folder", "not executable", "not permitted"])
def test_java_that_app_cannot_run_is_not_found(host: FolderHost, state: str) -> None:
    # The check runs as another user.
    action = "exit 1" if state == "not permitted" else SETPRIV
    host.write("bin/setpriv", f"#!/bin/sh\n{action}").chmod(0o755)
    java = host.folder / "jdk/java"
    if state == "folder":
        java.mkdir(parents=True)
    elif state != "missing":
        host.write("jdk/java", "#!/bin/sh\n").chmod(0o644 if state == "not executable" else 0o755)
    found = host.facts(java_command=str(java))
    assert (found.java, found.java_version) == (None, None)


def test_java_in_hidden_folder_is_not_found_even_through_link(host: FolderHost) -> None:
    host.write("bin/setpriv", SETPRIV).chmod(0o755)
    java = host.write("home/jdk/java", "#!/bin/sh\n")
    java.chmod(0o755)
    (host.folder / "java").symlink_to(java)
    link, home = str(host.folder / "java"), java.parents[1]
    assert host.facts(java_command=link, hidden_folders=f"/tmp/a {home}").java is None
    assert host.facts(java_command=link, hidden_folders=f"{home}2 {home}/jdk/j").java == link
