"""What the app learns of Redis and the load balancers."""

from dataclasses import replace
from zipfile import ZipFile

import pytest

from roles.agent.slots.environment import FALLBACK
from roles.app.artifact import read_artifact
from roles.app.environment import app_environment
from roles.app.files import render_environment
from roles.app.own_values import overrides
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS, SESSION_AUTO_CONFIGURATIONS
from roles.profile import Profile
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.peers import app_peers
from tests.unit.doubles.environments import PASSWORD, variables_in
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import PROJECT

IN_MEMORY: list[Profile] = ["sticky", "local"]


def environment_of(site: Cluster, password: str = PASSWORD, ca: str = "") -> dict[str, str]:
    peers = app_peers(site, password, ca)
    return variables_in(render_environment(site.settings, site.app[0], peers, {}))


def environment(**data: object) -> dict[str, str]:
    return environment_of(cluster(allow_session_loss=True, **data))


def test_clustered_configures_redis_for_spring_boot_3_and_4() -> None:
    found = environment(session_namespace="site:session", redis_port=6380, app_name="site")
    assert found["SPRING_DATA_REDIS_HOST"] == "192.0.2.21"
    assert found["SPRING_DATA_REDIS_PORT"] == "6380"
    assert found["SPRING_DATA_REDIS_DATABASE"] == "0"
    assert found["SPRING_DATA_REDIS_USERNAME"] == "site"
    assert found["SPRING_DATA_REDIS_PASSWORD"] == PASSWORD
    assert found["SPRING_SESSION_REDIS_NAMESPACE"] == "site:session"
    assert found["SPRING_SESSION_DATA_REDIS_NAMESPACE"] == "site:session"
    assert "SESSION_CLUSTER_EXCLUDE" not in found


def test_clustered_configures_external_redis() -> None:
    configured = replace(
        cluster(redis_address="redis.example.org", session_profile="sticky"), every_redis=()
    )
    settings = configured.settings.model_copy(
        update={"session_profile": Profile.CLUSTERED, "redis_user": "shop", "redis_tls": True}
    )
    found = environment_of(replace(configured, settings=settings), "a/b+c&=")
    assert found["SPRING_DATA_REDIS_HOST"] == "redis.example.org"
    assert found["SPRING_DATA_REDIS_USERNAME"] == "shop"
    assert found["SPRING_DATA_REDIS_PASSWORD"] == "a/b+c&="
    assert found["SPRING_DATA_REDIS_SSL_ENABLED"] == "true"
    plain = settings.model_copy(update={"redis_user": "", "redis_tls": False})
    found = environment_of(replace(configured, settings=plain), "")
    assert found["SPRING_DATA_REDIS_SSL_ENABLED"] == "false"
    login = {"USERNAME", "PASSWORD"}
    assert not {f"SPRING_DATA_REDIS_{name}" for name in login} & set(found)


def test_app_trusts_ca_of_the_kits_redis() -> None:
    configured = cluster(redis_tls=True, redis_tls_port=7000)
    found = environment_of(configured, ca="-----BEGIN …")
    assert found["SPRING_DATA_REDIS_PORT"] == "7000"
    assert found["SPRING_DATA_REDIS_SSL_ENABLED"] == "true"
    bundle = found["SPRING_DATA_REDIS_SSL_BUNDLE"].upper()
    assert found[f"SPRING_SSL_BUNDLE_PEM_{bundle}_TRUSTSTORE_CERTIFICATE"] == "-----BEGIN …"
    assert "CHACHA20" in found[f"SPRING_SSL_BUNDLE_PEM_{bundle}_OPTIONS_CIPHERS"]
    assert found[f"{FALLBACK}SPRING_DATA_REDIS_CONNECTTIMEOUT"] == "2500ms"
    assert not [name for name in environment() if "BUNDLE" in name]


@pytest.mark.parametrize(("name", "stall"), [("TIMEOUT", 2000), ("CONNECTTIMEOUT", 1000)])
def test_redis_timeouts_tolerate_stalls_but_fit_five_seconds(name: str, stall: int) -> None:
    milliseconds = int(environment()[f"{FALLBACK}SPRING_DATA_REDIS_{name}"].removesuffix("ms"))
    # Each request uses Redis twice.
    assert milliseconds > stall and 2 * milliseconds <= 5000


def test_operator_can_extend_redis_timeouts() -> None:
    found = environment(redis_timeout_ms=5000, redis_connect_timeout_ms=7000)
    assert found["SPRING_DATA_REDIS_TIMEOUT"] == "5000ms"
    assert found["SPRING_DATA_REDIS_CONNECTTIMEOUT"] == "7000ms"


@pytest.mark.parametrize("profile", IN_MEMORY)
def test_sessions_in_memory_need_no_redis_settings(profile: Profile) -> None:
    found = environment(session_profile=profile)
    assert not [name for name in found if "REDIS" in name]
    assert PASSWORD not in found.values()
    excluded = found["SESSION_CLUSTER_EXCLUDE"].split(",")
    assert set(excluded) == set(REDIS_AUTO_CONFIGURATIONS)


@pytest.mark.parametrize("profile", IN_MEMORY)
def test_app_keeps_redis_for_caches_if_sessions_are_in_memory(
    profile: Profile,
) -> None:
    found = environment(session_profile=profile, redis_key_prefixes=["products::"])
    assert found["SPRING_DATA_REDIS_HOST"] == "192.0.2.21"
    assert found["SPRING_DATA_REDIS_PASSWORD"] == PASSWORD
    excluded = found["SESSION_CLUSTER_EXCLUDE"].split(",")
    assert set(excluded) == set(SESSION_AUTO_CONFIGURATIONS) < set(REDIS_AUTO_CONFIGURATIONS)


def test_app_gets_addresses_of_load_balancers() -> None:
    assert app_peers(cluster()).load_balancers == ["192.0.2.1"]


@pytest.mark.parametrize("profile", ["sticky", "clustered"])
def test_sample_app_gets_no_warning_about_its_properties_after_init(tmp_path, profile):
    path = write_app(tmp_path / "app.jar", "spring-boot-3.5.0")
    with ZipFile(path, "a") as archive:
        for name in ("application.yml", "application-prod.yml"):
            source = PROJECT / "sample-app/src/main/resources" / name
            archive.write(source, f"BOOT-INF/classes/{name}")
    site, jar = cluster(session_profile=profile), read_artifact(path)
    variables = app_environment(site.settings, site.app[0], app_peers(site), jar)
    found = overrides(jar, site.settings, variables)
    assert [each.sentence for each in found] == []
