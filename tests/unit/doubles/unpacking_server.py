"""A fake app server for release.sh and archive.sh: a folder with fake commands."""

import os
import subprocess
from collections.abc import Mapping, Sequence
from getpass import getuser
from hashlib import sha256
from pathlib import Path

from roles.app.artifact import JAR
from roles.app.files import unpacking_sandbox
from roles.app.paths import AppPaths
from roles.engine.scripts import ScriptResult
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.shell_scripts import text_of_script

# Runs the command without a sandbox: only the tests with lab hosts check the real one.
SYSTEMD_RUN = """#!/bin/sh
for word; do echo "$word" >>{folder}/asked; done
while [ "$1" != sh ]; do
    case "$1" in
    WorkingDirectory=*) cd "${{1#*=}}" ;;
    esac
    shift
done
CONFINED=yes exec "$@"
"""
# A test provides the JAR's code, which writes to "$layers" and "$archive".
JAVA = """#!/bin/sh
[ "$CONFINED" = yes ] || echo "$*" >>{folder}/free
for word; do
    case "$word" in
    -XX:ArchiveClassesAtExit=*) archive=${{word#*=}} ;;
    esac
    layers=$word
done
case "$*" in
*jarmode=tools*)
    {extracts}
    ;;
*-version)
    [ ! -e {folder}/refuses-archive ]
    ;;
*)
    {starts}
    ;;
esac
"""
EXTRACTS = 'mkdir -p "$layers/lib"; echo thin >"$layers/app.jar"; echo lib >"$layers/lib/a.jar"'
STARTS = 'echo classes >"$archive"'
RELEASE = "0123456789ab"


class UnpackingServer:
    """An app server with an uploaded JAR, and with a secret that the JAR's code must not get."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.releases = folder, folder / "releases"
        self.secret = folder / "secret"
        self.secret.write_text("5e55ion")
        self.release, self.version = self.releases / RELEASE, ""
        for made in ("bin", "releases", "state"):
            (folder / made).mkdir()
        self._write("systemd-run", SYSTEMD_RUN.format(folder=folder))

    def unpack(
        self, extracts: str = EXTRACTS, starts: str = STARTS, jar: str = JAR, uploads: bool = True
    ) -> ScriptResult:
        """Upload a JAR and unpack it, unless it was uploaded before; then make its class archive.

        `extracts` and `starts` are shell commands that replace the JAR's code: the extraction of
        its layers, and the start of the app.
        """
        scripts = ["release", "archive"] if uploads else ["archive"]
        return self.receive(b"fat", b"fat", "sent 3", extracts, starts, jar, scripts)

    def receive(
        self,
        whole: bytes,
        sent: bytes,
        pieces: str,
        extracts: str = "exit 1",
        starts: str = STARTS,
        jar: str = JAR,
        scripts: Sequence[str] = ("release",),
    ) -> ScriptResult:
        """Upload the parts of a JAR that the server lacks, and unpack it."""
        self._write("java", JAVA.format(folder=self.folder, extracts=extracts, starts=starts))
        incoming = self.releases / "incoming.jar"
        incoming.write_bytes(sent)
        variables = {
            "incoming": str(incoming),
            "sha256": sha256(whole).hexdigest(),
            "pieces": pieces,
            "version": self.version,
            "current": str(self.folder / "current"),
            "release_folder": str(self.release),
            "app_name": getuser(),
            "archive_unit": "archive",
            **hold_lock(self.folder / "state"),
            "java": str(self.folder / "bin/java"),
            "jar": jar,
            "app_state": str(self.folder / "state"),
            "app_logs": str(self.folder / "logs"),
            "app_cache": str(self.folder / "cache"),
            "spring_profiles": "prod",
            "excluded": "a.B,c.D",
            "sandbox": "\n".join(unpacking_sandbox(AppPaths("site"))),
        }
        results = [self._run(script, variables) for script in scripts]
        lines = [line for result in results for line in result.lines]
        return ScriptResult(all(result.succeeded for result in results), lines)

    def relabel(self) -> ScriptResult:
        """Install the release again under a label, and make that copy `release`."""
        same_jar, self.release = self.release, self.releases / f"{RELEASE}-label"
        variables = {
            "same_jar": str(same_jar),
            "release_folder": str(self.release),
            "version": self.version,
            **hold_lock(self.folder / "state"),
        }
        return self._run("relabel", variables)

    def _run(self, script: str, variables: Mapping[str, str]) -> ScriptResult:
        ended = subprocess.run(
            ["sh", "-s"],
            input=text_of_script(script, variables),
            env=os.environ | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}"},
            capture_output=True,
            text=True,
            timeout=60,
        )
        assert not ended.stderr, ended.stderr
        return ScriptResult(ended.returncode == 0, ended.stdout.splitlines())

    def files(self) -> dict[str, str]:
        """Verify the release's checksums, and return its other files."""
        check = ["sha256sum", "--status", "-c", "SHA256SUMS"]
        subprocess.run(check, cwd=self.release, check=True)
        return {
            str(path.relative_to(self.release)): path.read_text()
            for path in self.release.rglob("*")
            if path.name != "SHA256SUMS" and not path.is_dir()
        }

    def asked(self) -> list[set[str]]:
        """Return the properties of each service that systemd-run was called for."""
        services: list[set[str]] = []
        words = (self.folder / "asked").read_text().splitlines()
        for before, word in zip(["", *words], words, strict=False):
            if word == "--quiet":
                services.append(set())
            if before == "-p":
                services[-1].add(word)
        return services

    def environment(self) -> set[str]:
        """Return the environment variables for the JAR's code."""
        words = (self.folder / "asked").read_text().splitlines()
        return {word.removeprefix("--setenv=") for word in words if word.startswith("--setenv=")}

    def ran_free(self) -> bool:
        """Return whether the JAR's code ran outside the sandbox."""
        return (self.folder / "free").exists()

    def _write(self, command: str, text: str) -> None:
        (self.folder / "bin" / command).write_text(text)
        (self.folder / "bin" / command).chmod(0o755)
