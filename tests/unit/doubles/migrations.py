"""Small apps with migrations."""

from io import BytesIO
from zipfile import ZipFile

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from session_cluster.features.migrations.analysis.reading import read_migrations
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app


def archive_of(files):
    content = BytesIO()
    with ZipFile(content, "w") as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return content.getvalue()


def migrations_of(
    folder, files, *libraries, properties=None, root="BOOT-INF", module=None, reported=()
):
    """Read the migrations of an app with these files; `module` has those of its own library."""
    path = write_app(folder / f"{len(list(folder.iterdir()))}.jar", *libraries)
    with ZipFile(path, "a") as archive:
        for name, text in files.items():
            archive.writestr(f"{root}/classes/{name}", text)
        if module:
            archive.writestr(f"{root}/lib/module-1.0.jar", archive_of(module))
    artifact, settings = read_artifact(path), app_settings(spring_properties=properties or {})
    return read_migrations(artifact, Configuration(artifact, settings, {}), reported)
