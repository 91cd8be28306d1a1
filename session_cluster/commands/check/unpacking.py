"""Unpacks the app, and compiles the probe (the check's Java agent) against the app's libraries."""

import os
import re
import subprocess
from pathlib import Path
from zipfile import ZipFile

from roles.app.archive import UNREADABLE, open_archive
from roles.app.artifact import MANIFEST, WAR, Artifact
from roles.app.dependencies import boot_is_before, boot_version
from roles.app.files import LIBRARY
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened
from session_cluster.commands.check.processes import program

PROBE = "sessioncluster.probe.Probe"
SOURCES = sorted(Path(__file__).with_name("probe").glob("*.java"))


def unpack_with_probe(artifact: Artifact, folder: Path) -> list[str]:
    """Return the JVM arguments that start the app with the probe; raises RefusedError."""
    app = folder / "app"
    try:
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
    return [
        f"-javaagent:{_build_probe(artifact, folder, path)}",
        # Load the kit's Java library into the app, as a deploy does. The library saves session
        # attributes that the app has modified without calling setAttribute. It also logs the
        # check's test visitors out.
        f"-javaagent:{LIBRARY / 'loader.jar'}",
        f"-Dprobe.classes={classes}",
        f"-Dprobe.package={main[1].rpartition('.')[0]}",
        *("-cp", path, main[1]),
    ]


def _build_probe(artifact: Artifact, folder: Path, class_path: str) -> Path:
    built, jar = folder / "probe", folder / "probe.jar"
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
    with ZipFile(jar, "w") as archive:
        archive.writestr(MANIFEST, f"Premain-Class: {PROBE}\n")
        initializer = f"org.springframework.context.ApplicationContextInitializer={PROBE}\n"
        archive.writestr("META-INF/spring.factories", initializer)
        for file in built.rglob("*.class"):
            archive.write(file, file.relative_to(built))
    return jar
