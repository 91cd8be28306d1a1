"""The app gets the timeouts and limits of its own JAR, unless the settings name them."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.files import render_unit
from roles.app.written_values import written_values
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app

FILE_SIZE = "spring.servlet.multipart.max-file-size"


@pytest.fixture
def jar(tmp_path):
    def build(properties, *libraries):
        path = write_app(tmp_path / "app.jar", *libraries, application=properties)
        return read_artifact(path)

    return build


@pytest.mark.parametrize(("size", "limit"), [("2MB", 10), ("50MB", 50), ("2GB", 2048), (-1, 1024)])
def test_nginx_lets_the_jars_largest_upload_through(jar, size, limit):
    assert written_values(app_settings(), jar(f"{FILE_SIZE}={size}")).upload_limit_mb == limit


@pytest.mark.parametrize(("phase", "stop"), [("45s", 145), ("45000", 145), ("1s", 70)])
def test_systemd_waits_for_the_jars_shutdown(jar, phase, stop):
    artifact, settings = jar(f"spring.lifecycle.timeout-per-shutdown-phase={phase}"), app_settings()
    unit = render_unit(settings, "java", "r1", "app.jar", written_values(settings, artifact))
    assert f"TimeoutStopSec={stop}\n" in unit
