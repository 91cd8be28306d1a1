"""redis_tls.sh enables the protocols that the apps of a Redis need."""

import os
import subprocess
from pathlib import Path

import pytest

from roles.engine.installed_files import encoded
from roles.engine.scripts import script_text
from roles.redis.paths import RedisPaths
from tests.unit.doubles.held_lock import hold_lock

# Records each command with the options of its connection.
REDIS_CLI = """#!/bin/sh
echo "$*" >>"$PLAY/told"
[ ! -e "$PLAY/refuses" ] && echo OK || echo "ERR no"
"""
SETTINGS = "# Made by the deploy.\ntls-port 6380\ntls-cert-file /redis.pem\n"
ENABLE_TLS = "config set tls-port 6380 tls-cert-file /redis.pem"
PLAIN, TLS = "-p 6379", "--tls --insecure --cacert /redis.pem -p 6380"


class RedisHost:
    """A folder that the script uses as a Redis host."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.tls = folder, folder / "tls"
        self.step = hold_lock(folder / "state")
        (folder / "bin").mkdir()
        for name, text in {"redis-cli": REDIS_CLI, "systemctl": "", "chown": ""}.items():
            (folder / "bin" / name).write_text(text)
            (folder / "bin" / name).chmod(0o755)
        (folder / "admin.password").write_text("adm1n")
        self.set_apps("site")

    def set_apps(self, *apps: str) -> None:
        """Create the users of these apps."""
        names = ("default", "redis-sentinel", *apps)
        (self.folder / "users.acl").write_text("".join(f"user {name} on #1\n" for name in names))

    def run(
        self,
        protocols: str,
        app: str = "site",
        certificate: str = "",
        wants_tls: bool = True,
        ca: str = "",
    ) -> list[str]:
        """Run the script, and return the calls of redis-cli."""
        (self.folder / "told").write_text("")
        files = [self.tls / "redis.conf", self.tls / "renew.sh"]
        variables = {
            **self.step,
            "protocols": protocols,
            "app_name": app,
            "port": "6379",
            "replicates": "yes" if ca else "",
            "ca": ca,
            "redis_ca": str(self.tls / "authority.pem"),
            "redis_certificate": str(self.folder / "redis.pem"),
            "supplied_certificate": certificate,
            "settings": SETTINGS if wants_tls else "",
            "redis_tls_settings": str(files[0]),
            "redis_only_tls": str(self.tls / "only-tls.conf"),
            "renewal_texts": encoded({str(files[1]): "renews\n"}),
            "redis_tls": str(self.tls),
            "redis_tls_files": " ".join(map(str, files)),
            "redis_renewal": "renewal",
            "redis_users": str(self.folder / "users.acl"),
            "redis_admin_password_file": str(self.folder / "admin.password"),
            "sentinel_user": "redis-sentinel",
        }
        path = f"{self.folder}/bin:{os.environ['PATH']}"
        subprocess.run(
            ["sh", "-s"],
            input=script_text("redis_tls", RedisPaths("site").variables | variables),
            env=os.environ | {"PATH": path, "PLAY": str(self.folder)},
            capture_output=True,
            text=True,
        )
        return (self.folder / "told").read_text().replace(f"{self.folder}/", "/").splitlines()

    def files(self) -> dict[str, str]:
        """Return the files in the folder for TLS with their content."""
        found = (path for path in self.tls.rglob("*") if path.is_file())
        return {str(path.relative_to(self.tls)): path.read_text() for path in found}


@pytest.fixture
def redis(tmp_path: Path) -> RedisHost:
    return RedisHost(tmp_path)


def test_tls_is_enabled_before_plain_port_is_closed(redis: RedisHost) -> None:
    assert redis.run("both") == [f"{PLAIN} {ENABLE_TLS}", f"{TLS} config set port 6379"]
    both = {"redis.conf": SETTINGS, "renew.sh": "renews\n", "apps/site": "both\n"}
    assert redis.files() == both
    assert redis.run("tls") == [f"{TLS} {ENABLE_TLS}", f"{TLS} config set port 0"]
    assert redis.files() == both | {"only-tls.conf": "port 0\n", "apps/site": "tls\n"}
    assert redis.run("both", wants_tls=False) == [f"{TLS} config set port 6379"]
    assert redis.files() == both
    assert redis.run("", wants_tls=False)[-1] == f"{PLAIN} config set tls-port 0 tls-replication no"
    assert redis.files() == {}


def test_protocols_that_other_app_needs_stay_enabled(redis: RedisHost) -> None:
    redis.set_apps("site", "shop")
    assert redis.run("tls")[-1] == f"{TLS} config set port 6379"
    assert redis.run("tls", "shop")[-1] == f"{TLS} config set port 0"
    assert redis.run("", "shop", wants_tls=False) == [f"{TLS} config set port 6379"]
    assert redis.files()["apps/site"] == "tls\n" and "only-tls.conf" not in redis.files()


def test_interrupted_change_starts_again(redis: RedisHost) -> None:
    (redis.folder / "refuses").touch()
    redis.run("both")
    assert redis.files() == {"renew.sh": "renews\n", "apps/site": "changing\n"}
    (redis.folder / "refuses").unlink()
    assert redis.run("both")[0] == f"{PLAIN} {ENABLE_TLS}"


def test_certificate_of_operator_is_installed_and_never_renewed(redis: RedisHost) -> None:
    certificate = redis.folder / "redis.pem"
    assert redis.run("both", certificate="key\ncertificate\n")
    assert certificate.read_text() == "key\ncertificate\n"
    assert certificate.stat().st_mode & 0o777 == 0o640
    assert "renew.sh" not in redis.files()


def test_new_replica_gets_ca_and_reads_files_when_it_starts(redis: RedisHost) -> None:
    (redis.folder / "bin/systemctl").write_text('#!/bin/sh\n[ "$1" != is-active ]\n')
    redis.set_apps("site", "shop")
    assert redis.run("tls", ca="key\ncertificate") == []
    files = redis.files()
    assert files["authority.pem"] == "key\ncertificate\n"
    assert (redis.tls / "authority.pem").stat().st_mode & 0o777 == 0o600
    assert (files["redis.conf"], files["only-tls.conf"]) == (SETTINGS, "port 0\n")


def test_only_another_certificate_restarts_sentinel(redis: RedisHost) -> None:
    restarts = redis.folder / "restarts"
    (redis.folder / "bin/systemctl").write_text(
        f'#!/bin/sh\n[ "$1" != try-restart ] || echo "$2" >>{restarts}\n'
    )
    for certificate in ("key\nfirst\n", "key\nfirst\n", "key\nsecond\n"):
        redis.run("both", certificate=certificate)
    assert restarts.read_text().split() == ["redis-sentinel"] * 2
