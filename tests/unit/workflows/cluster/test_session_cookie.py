"""The session cookie's attributes in a JAR, against those of the kit and the operator."""

from pathlib import Path

import pytest

from tests.unit.roles.app.test_jar_properties import FOLDER, artifact
from tests.unit.workflows.cluster.test_packaged_properties import refusal

COOKIE = "server.servlet.session.cookie"
TLS = {"tls": "self_signed", "server_names": ["shop.example"]}


@pytest.mark.parametrize(
    ("text", "packaged"),
    [
        (f"{COOKIE}.same-site: none", f"{COOKIE}.same-site=none"),
        (f"{COOKIE}: {{sameSite: strict}}", f"{COOKIE}.sameSite=strict"),
        (f"{COOKIE}.http-only: false", f"{COOKIE}.http-only=false"),
    ],
)
@pytest.mark.parametrize("profile", ["clustered", "sticky"])
def test_different_attribute_in_jar_is_refused_until_operator_chooses(
    tmp_path: Path, text: str, packaged: str, profile: str
) -> None:
    jar = artifact(tmp_path, {"application.yml": text})
    message = refusal(jar, session_profile=profile)
    assert message and message.startswith(f"app_jar has {packaged} in {FOLDER}application.yml, ")
    chosen = {f"{COOKIE}.same-site": "none", f"{COOKIE}.http-only": False}
    assert refusal(jar, session_profile=profile, spring_properties=chosen) is None


def test_attributes_in_jar_are_accepted_if_they_match_the_kits(tmp_path: Path) -> None:
    attributes = f"{COOKIE}: {{same-site: Lax, http-only: true, name: SHOP, secure: false}}"
    jar = artifact(tmp_path, {"application.yml": attributes})
    assert refusal(jar) is None
    message = refusal(jar, **TLS)
    assert message and f"{COOKIE}.secure=false" in message
