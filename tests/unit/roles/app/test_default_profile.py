"""The profiles of a JAR that the kit's default profile would turn off."""

import pytest

from roles.app.default_profile import displaced_profiles
from tests.unit.doubles.environments import app_settings
from tests.unit.roles.app.test_jar_properties import artifact

ON_PROFILE = "spring.config.activate.on-profile"


@pytest.mark.parametrize(
    ("file", "text", "displaced"),
    [
        ("application", "shop.name: a", []),
        ("application", "spring.profiles.active: dev", ["dev"]),
        ("application", "spring.profiles.active: [prod, eu]", ["prod", "eu"]),
        ("application", "spring.profiles: {active: eu, group.prod: eu}", []),
        ("application", "spring.profiles.active: ${SPRING_PROFILES_ACTIVE:prod}", []),
        ("application", "spring.profiles.active: ${SPRING_PROFILES_ACTIVE:dev}", ["dev"]),
        ("application", "spring.profiles.active: shop-${stage}", []),
        ("application", "spring.profiles.default: dev", ["dev"]),
        ("application", "spring.profiles.default: ${stage}", []),
        ("application", f"{ON_PROFILE}: default", ["default"]),
        ("application", f"{ON_PROFILE}: '!prod'", []),
        ("application-default", "shop.name: a", ["default"]),
        ("application-dev", "shop.name: a", []),
    ],
)
def test_only_an_undeclared_profile_displaces_the_apps_own(tmp_path, file, text, displaced):
    jar = artifact(tmp_path, {f"{file}.yml": text})
    assert displaced_profiles(jar, app_settings()) == displaced
    assert displaced_profiles(jar, app_settings(spring_profiles="prod")) == []


def test_placeholder_gets_the_operators_variable(tmp_path):
    jar = artifact(tmp_path, {"application.yml": "spring.profiles.active: ${STAGE:dev}"})
    assert displaced_profiles(jar, app_settings(app_environment={"STAGE": "prod"})) == []
    assert displaced_profiles(jar, app_settings(app_secrets=["STAGE"])) == []
