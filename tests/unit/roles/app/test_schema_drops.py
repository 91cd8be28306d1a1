"""The early refusal reads only what is certain. The library's DropsTest has the other rules."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from roles.app.schema_drops import certain_drop
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app

URL, AUTO = "spring.datasource.url=", "spring.jpa.hibernate.ddl-auto="
POSTGRES = f"{URL}jdbc:postgresql://db/shop\n"


@pytest.mark.parametrize(
    ("properties", "expected"),
    [
        (f"{POSTGRES}{AUTO}create", "create"),
        (f"{POSTGRES}spring.jpa.hibernate.ddlAuto=Create-Drop ", "create-drop"),
        (f"{POSTGRES}{AUTO}update", None),
        (f"{POSTGRES}{AUTO}create\nspring.jpa.properties[hibernate.hbm2ddl.auto]=validate", None),
        (f"{POSTGRES}{AUTO}${{MODE:create}}", None),
        (f"{URL}jdbc:mysql://${{HOST}}/shop\n{AUTO}create", "create"),
        (f"{URL}${{URL:jdbc:mysql://db/shop}}\n{AUTO}create", None),
        (f"{URL}jdbc:h2:${{PLACE}}\n{AUTO}create", None),
        (f"{URL}ENC(c2hvcA==)\n{AUTO}create", None),
        (f"{URL}jdbc:h2:mem:shop\n{AUTO}create", None),
        (f"{AUTO}create", None),
    ],
)
def test_certain_drop(tmp_path, properties, expected):
    artifact = read_artifact(write_app(tmp_path / "a.jar", application=properties))
    drop = certain_drop(Configuration(artifact, app_settings(), {}))
    assert (drop and drop.value) == expected
