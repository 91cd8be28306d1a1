"""Finds the JAR that Maven or Gradle has built, whichever version is in its file name."""

import os
import re
from collections.abc import Iterator
from glob import escape, glob
from pathlib import Path

# Matches the non-executable archives that Maven and Gradle create next to the app's JAR.
NON_EXECUTABLE_SUFFIX = re.compile(
    r"-(plain|sources|javadoc|tests)(?=\.[jw]ar$)|(?<=ar)\.original$"
)
# Matches a file name from the start of its version up to the extension:
#   shop-1.2-SNAPSHOT.jar   matches 1.2-SNAPSHOT
#   shop-3f9c2ab-dirty.jar  matches 3f9c2ab-dirty (a commit hash counts as a version)
#   shop-2fa.jar            has no match (2fa is just a word with a digit)
VERSION = re.compile(
    r"(?<=[-_.])(?:(?:v|r|b|rc|build)?\d+|\d+\.\d\w*|\d{6}\w*|g?(?=[a-f]*\d)[\da-f]{7,40}"
    r"|[a-f]{7,8}|SNAPSHOT)(?:[-_.+~][^/]*)?(?=\.[jw]ar$)|(?<=[a-z])\d+\.\d[^/]*(?=\.[jw]ar$)",
    re.IGNORECASE,
)
# Common classifiers. A classifier is a suffix that distinguishes the app's JAR from other JARs of
# the same version, as in shop-1.0-exec.jar.
CLASSIFIER = re.compile(
    r"-(exec|executable|boot|app|all|fat|uber|runnable|standalone|prod|production|staging)$"
)
# Suffixes that are part of the version, and therefore not classifiers.
QUALIFIER = re.compile(
    r"snapshot|release|final|ga|alpha|beta|rc|pre|preview|dev|dirty|hotfix|[a-f]{7,}", re.IGNORECASE
)
# The output folders of Maven and Gradle, relative to a module.
BUILD_OUTPUT_FOLDERS = ("target", "build/libs")
NON_MODULE_FOLDERS = ("node_modules", "target", "build")
SOURCES = (("src", "main"), ("src", "test"))
DEEPEST_MODULE = 6


def matching_jars(path: Path) -> list[Path]:
    """Expand the * wildcards in `path`, and leave out by-products such as shop-sources.jar."""
    found = glob("*".join(map(escape, str(path).split("*"))))
    return [Path(each) for each in sorted(found) if not NON_EXECUTABLE_SUFFIX.search(each)]


def only_match(path: Path) -> Path:
    """Expand the * wildcards in `path` if exactly one file matches; otherwise return `path`."""
    found = matching_jars(path) if "*" in str(path) else []
    return found[0] if len(found) == 1 else path


def jars_of_project(folder: Path) -> list[Path]:
    places = [module / built for module in _modules(folder) for built in BUILD_OUTPUT_FOLDERS]
    patterns = (place / f"*.{kind}" for place in (*places, folder) for kind in ("jar", "war"))
    return [each for pattern in patterns for each in matching_jars(pattern)]


def _modules(folder: Path, depth: int = 0) -> Iterator[Path]:
    """Yield a folder and, recursively, the subfolders that may be Maven or Gradle modules."""
    yield folder
    # Don't descend into a symlink, which may form a loop or lead out of the project.
    if depth == DEEPEST_MODULE or (depth > 0 and os.path.islink(folder)):
        return
    # glob leaves out hidden folders, such as .git, and doesn't fail for unreadable ones.
    for name in sorted(glob("*/", root_dir=folder)):
        child = folder / name
        if child.name not in NON_MODULE_FOLDERS and child.parts[-2:] not in SOURCES:
            yield from _modules(child, depth + 1)


def for_any_version(jar: Path) -> Path:
    """Return the JAR's path with * in place of the version, so that it matches future builds.

    The path is returned unchanged if the pattern would also match another existing file.
    """
    version = VERSION.search(jar.name)
    if not version:
        return jar
    pattern = jar.with_name(f"{jar.name[: version.start()]}*{_classifier(jar)}{jar.suffix}")
    return pattern if only_match(pattern) == jar else jar


def _classifier(jar: Path) -> str:
    """Return the classifier at the end of the JAR's name, such as "-exec", or ""."""
    if known := CLASSIFIER.search(jar.stem):
        return known[0]
    # An unknown suffix is a classifier if the folder also has the same JAR without that suffix.
    base_name, _, word = jar.stem.rpartition("-")
    is_word = word.isalpha() and not QUALIFIER.fullmatch(word)
    if is_word and os.path.isfile(jar.with_name(base_name + jar.suffix)):
        return f"-{word}"
    return ""


def newer_build_warning(jar: Path) -> str:
    """Return a warning if the JAR's folder has a newer build of the same app; otherwise ""."""
    version = VERSION.search(jar.name)
    if not version or not os.path.isfile(jar):
        return ""
    app, classifier = jar.name[: version.start()], _classifier(jar)
    pattern = f"{app}*{classifier}{jar.suffix}"
    newer = [
        each
        for each in matching_jars(jar.with_name(pattern))
        # shop-admin-1.0.jar matches shop-*.jar, but is a different app from shop-1.0.jar.
        if VERSION.match(each.name, len(app)) and _classifier(each) == classifier
        if each.is_file() and os.path.getmtime(each) > os.path.getmtime(jar)
    ]
    if not newer:
        return ""
    newest = max(newer, key=os.path.getmtime)
    return (
        f"app_jar chooses {jar.name}, but {newest.name} in the same folder is newer. To deploy "
        f"each new build, write {pattern} as its file name, and delete the old builds."
    )
