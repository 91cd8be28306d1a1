"""A staging site uses only the databases, brokers and mail servers that its own settings name."""

from pathlib import Path

import pytest

from roles.app.artifact import read_artifact
from session_cluster.shared.cluster.staging import inherited_servers
from session_cluster.shared.comparison import staging
from session_cluster.shared.comparison.guards import destruction_error
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

URL, LIVE = "spring.datasource.url", "jdbc:postgresql://live.invalid/shop"
IN_JAR = {"application-prod": f"{URL}={LIVE}?password=sesame"}
LOCAL = "jdbc:postgresql://localhost/shop"
VARIABLE = {"app_environment": {"SPRING_DATASOURCE_URL": LIVE}}
STAGING_PROFILE = {"spring_profiles": "prod,staging"}


def packaged(text):
    return {"application": text}


@pytest.mark.parametrize(
    ("files", "shared", "own", "refused"),
    [
        (IN_JAR, {}, {}, [URL]),
        (IN_JAR, {}, VARIABLE, []),
        ({}, VARIABLE, {}, ["SPRING_DATASOURCE_URL"]),
        ({}, VARIABLE, {"spring_properties": {URL: LOCAL}}, ["SPRING_DATASOURCE_URL"]),
        (packaged(f"spring.flyway.url={LIVE}"), {}, VARIABLE, ["spring.flyway.url"]),
        (packaged(f"spring.flyway.url=${{{URL}}}"), {}, VARIABLE, []),
        (packaged(f"{URL}={LIVE}_${{X:}}"), {}, {"app_environment": {"X": "test"}}, []),
        (packaged(f"{URL}={LIVE}?password=${{X}}"), {}, {"app_environment": {"X": "a"}}, [URL]),
        (packaged("a=amqp://me:${X}@live.invalid"), {}, {"app_environment": {"X": "a"}}, ["a"]),
        (packaged("spring.mail.host=live.invalid"), {}, {}, ["spring.mail.host"]),
        (packaged("a=mongodb+srv://live.invalid\nb=neo4j+s://live.invalid"), {}, {}, ["a", "b"]),
        (packaged(f"{URL}=jdbc:h2:mem:shop\na=r2dbc:pool:h2:mem:///shop"), {}, {}, []),
        ({**IN_JAR, "application-staging": f"{URL}={LIVE}_test"}, {}, STAGING_PROFILE, []),
        ({**IN_JAR, "application-staging": f"{URL}={LIVE}"}, {}, STAGING_PROFILE, [URL]),
        (IN_JAR, {}, STAGING_PROFILE, [URL]),
        ({"application-live": f"{URL}={LIVE}"}, {}, {"spring_profiles": "live"}, [URL]),
        (
            {**IN_JAR, **packaged("spring.profiles.default=prod")},
            {},
            {"spring_profiles": ""},
            [URL],
        ),
    ],
)
def test_address_must_come_from_the_sites_own_settings(tmp_path, files, shared, own, refused):
    artifact = read_artifact(write_app(tmp_path / "a.jar", **files))
    found = inherited_servers(artifact, cluster(**shared, **own).settings, {}, own)
    assert [each.entry.name for each in found] == refused


@pytest.fixture
def refusal(hosts, tmp_path: Path, monkeypatch):
    """Return the refusal of a run, in a folder whose production.py has the host `production`."""

    def refusal(url, command="deploy", inventory="staging.py", production="", **own):
        if production:
            (tmp_path / "group_data").mkdir()
            (tmp_path / "production.py").write_text(f"app = lb = redis = [{production!r}]")
            (tmp_path / "group_data/production.py").write_text("app_env_file = 'shop.env'")
        jar = write_app(tmp_path / "a.jar", application=f"{URL}={url}")
        run = hosts.run(command, app_jar=str(jar), **own)
        run.inventory.group_data[Path(inventory).stem] = own
        monkeypatch.setattr(staging, "file_of", lambda _: tmp_path / inventory)
        return destruction_error(run) if command == "deploy" else staging.staging_error(run)

    (tmp_path / "shop.env").write_text(f"SPRING_DATASOURCE_URL={LIVE}\n")
    return refusal


@pytest.mark.parametrize("site", [{}, {"inventory": "test.py", "staging": True}])
def test_deploy_is_refused_without_showing_the_address(refusal, site):
    message = refusal(f"{LIVE}?password=sesame", **site)
    assert f"the database of {URL} in BOOT-INF/classes/application.properties" in message
    assert "Nothing was changed" in message and "sesame" not in message


@pytest.mark.parametrize("run", [{"inventory": "production.py"}, {"command": "rollback"}, VARIABLE])
def test_production_a_rollback_and_a_repeated_address_are_not_refused(refusal, run):
    assert refusal(LIVE, **run) == ""


@pytest.mark.parametrize("place", ["the same host", "another host", "unknown"])
def test_localhost_is_the_sites_own_only_if_production_runs_elsewhere(refusal, hosts, place):
    addresses = {"the same host": hosts.run().cluster.app[0].address, "another host": "192.0.2.99"}
    assert bool(refusal(LOCAL, production=addresses.get(place, ""))) == (place != "another host")


def test_productions_environment_file_is_not_the_sites_own(refusal, tmp_path):
    message = refusal("", production="192.0.2.99", app_env_file=str(tmp_path / "shop.env"))
    assert "SPRING_DATASOURCE_URL in app_env_file" in message
