"""The backups that released versions have made are restored whole."""

import shutil
from base64 import b64encode

import pytest

from roles.x509.certificate import leaf
from session_cluster.commands.backups.archive import give_sessions, read_archive
from session_cluster.commands.backups.restoring import (
    RESTORE_CERTIFICATES_SCRIPT,
    RESTORE_SESSIONS_SCRIPT,
)
from session_cluster.commands.backups.stored import (
    certificate_paths,
    moving_sessions,
    second_redis,
)
from tests.samples.sites import SITES

pytestmark = pytest.mark.parametrize(
    "site", [each for each in SITES if each.backup_name], ids=str, indirect=True
)


def backup_of(site):
    return site.sample.folder / site.sample.backup_name, site.sample.backup_key


def test_sessions_are_restored(site):
    manifest, _ = read_archive(*backup_of(site))
    variables = second_redis(site.cluster.settings, "restore") | moving_sessions()
    folder = site.host("redis1").path(variables["folder"])
    folder.mkdir()
    with (folder / "sessions.rdb").open("wb") as snapshot:
        give_sessions(*backup_of(site), snapshot.write)
    # The replicas of the sample are gone, so the primary would accept no write.
    with site.host("redis1").path(site.paths.redis_settings).open("a") as settings:
        settings.write("\nmin-replicas-to-write 0\n")
    site.ask_redis("flushall")
    assert site.sessions() == []

    taken = str(int(manifest.sessions.taken.timestamp()))
    result = site.run("redis1", RESTORE_SESSIONS_SCRIPT, variables | {"taken": taken})
    assert result.succeeded, result.lines
    assert site.sessions() == site.observed["sessions"]


def test_certificates_are_restored(site):
    _, certificates = read_archive(*backup_of(site))
    lb, paths = site.host("lb1"), certificate_paths(site.cluster.settings, site.paths)
    listing = f"find -L {' '.join(paths)} -type f -exec sha256sum {{}} + | sort"
    before = lb.shell(listing).lines
    shutil.rmtree(lb.path(site.paths.nginx_secrets))
    shutil.rmtree(lb.path(site.paths.letsencrypt), ignore_errors=True)

    variables = {"paths": " ".join(paths), "copy": b64encode(certificates["lb1"]).decode()}
    assert site.run("lb1", RESTORE_CERTIFICATES_SCRIPT, variables).succeeded
    assert before and lb.shell(listing).lines == before
    assert leaf(site.facts("lb1").certificate) == leaf(site.observed["certificate"].encode())
