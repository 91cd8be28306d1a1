"""Unpacks the app as a host does, and compiles the probe against the app's libraries."""

import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple
from zipfile import ZipFile

from roles.app.archive import UNREADABLE, open_archive
from roles.app.artifact import JAR, MANIFEST, WAR, Artifact
from roles.app.dependencies import boot_is_before, boot_version, has_library
from roles.app.files import LIBRARY
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened
from session_cluster.commands.check.processes import program

PROBE = "sessioncluster.probe.Probe"
AGENT = "sessioncluster.probe.Agent"
SOURCES = sorted(Path(__file__).with_name("probe").glob("*.java"))


class UnpackedApp(NamedTuple):
    """`arguments` start the app with the probe. `class_path` has the classes of both."""

    arguments: list[str]
    class_path: str


def unpack_with_probe(artifact: Artifact, folder: Path) -> UnpackedApp:
    """Prepare the app's start in `folder`; raises RefusedError."""
    app, copy = folder / "app", folder / artifact.name
    try:
        shutil.copyfile(artifact.path, copy)
        with open_archive(artifact.path) as archive:
            archive.extractall(app)
            # Keep the JARs in archive order, in which Spring Boot's launcher would load them.
            names = [name for name in archive.namelist() if re.match(r"\w+-INF/lib.*\.jar$", name)]
    except (OSError, *UNREADABLE) as error:
        raise RefusedError(
            f"{artifact.path} can't be unpacked to {folder}: {shortened(error)}."
        ) from None
    manifest = (app / MANIFEST).read_text("utf-8", errors="replace").replace("\n ", "")
    main = re.search(r"^Start-Class: *(\S+)", manifest, re.MULTILINE)
    if main is None:
        raise RefusedError(
            f"{artifact.path} has no Start-Class: expected the JAR or WAR that Spring Boot's "
            "plugin for Maven or Gradle builds."
        )
    classes = app / ("WEB-INF" if artifact.name == WAR else "BOOT-INF") / "classes"
    path = os.pathsep.join(map(str, [app, classes, *(app / name for name in names)]))
    agent, probe = _build_probe(artifact, folder, path)
    arguments = [
        f"-javaagent:{agent}",
        # The library's loader adds the probe to the same class loader as the library.
        f"-javaagent:{LIBRARY / 'loader.jar'}={probe}",
        f"-Dprobe.classes={classes}",
        f"-Dprobe.package={main[1].rpartition('.')[0]}",
        *("-jar", str(_extracted(artifact, copy))),
    ]
    return UnpackedApp(arguments, f"{path}{os.pathsep}{probe}")


def _extracted(artifact: Artifact, copy: Path) -> Path:
    """Return the file that a host would start, as roles/app/scripts/release.sh decides it."""
    if artifact.name == WAR or not has_library(artifact, "spring-boot-jarmode-tools"):
        return copy
    release = copy.with_name("release")
    java = [program("java"), "-XX:TieredStopAtLevel=1", "-Djarmode=tools", "-jar", str(copy)]
    command = [*java, "extract", "--destination", str(release)]
    has_failed = subprocess.run(command, capture_output=True, check=False).returncode
    return copy if has_failed or not (release / JAR).is_file() else release / JAR


def _build_probe(artifact: Artifact, folder: Path, class_path: str) -> tuple[Path, Path]:
    """Return the JARs of the probe's Java agent and of the probe."""
    built, agent, probe = folder / "probe", folder / "agent.jar", folder / "probe.jar"
    class_path += f"{os.pathsep}{LIBRARY / 'library.jar'}"
    options = ["-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", class_path, "-d", str(built)]
    servlets = "javax.servlet" if boot_is_before(artifact, 3) else "jakarta.servlet"
    for source in SOURCES:
        text = source.read_text("utf-8").replace("jakarta.servlet", servlets)
        (folder / source.name).write_text(text, "utf-8")
    command = [program("javac"), *options, *(str(folder / source.name) for source in SOURCES)]
    compiled = subprocess.run(command, capture_output=True, errors="replace", check=False)
    if compiled.returncode:
        error = compiled.stderr.partition("error: ")[2].partition("\n")[0]
        raise RefusedError(
            "The check needs a servlet app with Spring Boot 2.7 to 4 and a JDK 17 or newer. Found "
            f"Spring Boot {boot_version(artifact)} and {command[0]}, which says: {error}."
        )
    with ZipFile(agent, "w") as agent_jar, ZipFile(probe, "w") as probe_jar:
        agent_jar.writestr(MANIFEST, f"Premain-Class: {AGENT}\n")
        initializer = f"org.springframework.context.ApplicationContextInitializer={PROBE}\n"
        probe_jar.writestr("META-INF/spring.factories", initializer)
        for file in built.rglob("*.class"):
            jar = agent_jar if file.stem == "Agent" else probe_jar
            jar.write(file, file.relative_to(built))
    return agent, probe
