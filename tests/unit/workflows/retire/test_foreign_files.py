"""`retire` stops and deletes only what the kit has made."""

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.retired_host import SITE

OWN = "written by hand\n"


@pytest.mark.parametrize(
    "file",
    [SITE.unit_file, SITE.environment_file, f"{SITE.releases}/1/site.jar", SITE.site_file],
)
def test_site_that_was_made_by_hand_is_not_removed(host, file):
    host.write(file, OWN)
    (host.folder / "active" / SITE.unit).touch()
    refusal = host.retire()
    assert refusal.startswith("it has nothing of site that can be removed.")
    assert f"the kit has not made {file.removesuffix('/1/site.jar')}." in refusal
    assert host.files() == {file} and host.commands == []


def test_role_with_a_file_of_someone_else_stays_and_the_others_go(host, caplog):
    host.is_lb()
    host.write(SITE.unit_file, OWN)
    (host.folder / "active" / SITE.unit).touch()
    assert host.retire() == ""
    assert host.files() == {SITE.unit_file, SITE.audit_log, SITE.rotation_file}
    assert host.commands == ["reload nginx"]
    assert caplog.messages[-1].endswith(f"app stay: the kit has not made {SITE.unit_file}.")


def test_redis_of_someone_else_stays_although_it_has_a_user_of_that_name(host):
    host.is_redis("site")
    host.write(Paths.redis_conf, "port 6379\n")
    before = host.files()
    assert host.retire() == ""
    assert host.files() == before and host.commands == []


def test_sentinel_of_someone_else_stays_when_redis_is_removed(host):
    host.is_redis("site")
    host.write(Paths.sentinel_conf, OWN)
    assert host.retire() == ""
    assert Paths.sentinel_conf in host.files() and Paths.redis_users not in host.files()
