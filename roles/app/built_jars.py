"""Finds the JAR that a build has made, whatever its version is."""

import re
from glob import escape, glob
from pathlib import Path

# Maven and Gradle also leave files that can't be started.
BY_PRODUCT = re.compile(r"-(plain|sources|javadoc|tests)(?=\.[jw]ar$)|(?<=ar)\.original$")
VERSION = re.compile(r"-\d+(\.\d+)+([.-](SNAPSHOT|RELEASE|M\d+|RC\d+))*(?=(-\w+)?\.[jw]ar$)")
# Where they put the app, also for a project with modules; and the folder itself.
BUILT = ("target/", "build/libs/", "*/target/", "*/build/libs/", "")


def matching_jars(path: Path) -> list[Path]:
    """Return the files for a path in which * stands for any text."""
    found = glob("*".join(map(escape, str(path).split("*"))))
    return [Path(each) for each in sorted(found) if not BY_PRODUCT.search(each)]


def only_match(path: Path) -> Path:
    """Return the file for such a path; the path itself unless there is exactly one."""
    found = matching_jars(path) if "*" in str(path) else []
    return found[0] if len(found) == 1 else path


def jars_of_project(folder: Path) -> list[Path]:
    patterns = (folder / f"{place}*.{kind}" for place in BUILT for kind in ("jar", "war"))
    return [each for pattern in patterns for each in matching_jars(pattern)]


def for_any_version(jar: Path) -> Path:
    """Return a path that also finds the next version; the JAR's own if it would find others now."""
    pattern = jar.with_name(VERSION.sub("-*", jar.name))
    return pattern if only_match(pattern) == jar else jar
