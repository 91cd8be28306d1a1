"""Restoring visitors' sessions from a backup after Redis has lost all its data."""

import subprocess
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from lab import commands
from lab.ledger.traffic import Traffic
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.visits.sessions import session_keys
from session_cluster.shared.visits.walk import new_picture
from session_cluster.verify.target import Target
from tests.lab.removal import ADMIN
from tests.lab.rig import Rig

pytestmark = pytest.mark.one_server
SIZES = (1_000, 400_000, 5_000_000)
# Unused sessions expire after so many seconds, which is before the restore.
EXPIRY_SECONDS = 60
# Spring uses the interval in the session, Redis the expiry of the key.
EXPIRE_SOON = f"""
local ended = 0
for _, key in ipairs(KEYS) do
    local most = redis.call('HGET', key, 'maxInactiveInterval')
    if most then
        most = most:sub(1, -5) .. string.char(0, 0, 0, {EXPIRY_SECONDS})
        redis.call('HSET', key, 'maxInactiveInterval', most)
        ended = ended + redis.call('EXPIRE', key, {EXPIRY_SECONDS})
    end
end
return ended"""
LOSE_ALL_DATA = (
    "systemctl kill --signal=KILL redis-server; rm -rf /var/lib/redis/*; "
    "systemctl restart redis-server"
)


@dataclass(frozen=True)
class VisitorWithPicture:
    """A visitor with an uploaded picture, and the cookies of that session."""

    cluster: Rig
    picture: bytes
    cookies: dict[str, str]

    @property
    def has_picture(self) -> bool:
        """Return whether the site still has the picture."""
        with self.cluster.client() as client:
            client.cookies.update(self.cookies)
            return client.get("/image/raw").content == self.picture


# Redis may have restarted only a moment ago.
@retry(stop=stop_after_delay(30), wait=wait_fixed(0.5), reraise=True)
def upload_picture(cluster: Rig, size: int) -> VisitorWithPicture:
    picture = new_picture(size)
    with cluster.client() as client:
        client.get("/image")
        answer = client.post("/image", files={"image": ("picture.png", picture, "image/png")})
        assert answer.has_redirect_location, answer.text
        return VisitorWithPicture(cluster, picture, dict(client.cookies))


def expire_soon(target: Target, visitors: Sequence[VisitorWithPicture]) -> None:
    """Let the visitors' sessions expire soon unless they are used again."""
    settings, cluster = target.cluster.settings, visitors[0].cluster
    keys = [key for visitor in visitors for key in session_keys(settings, visitor.cookies)]
    changed = cluster.run("redis1", f'{ADMIN} eval "{EXPIRE_SOON}" {len(keys)} {" ".join(keys)}')
    assert int(changed) == len(visitors), changed


def test_restore_recovers_all_sessions_after_redis_lost_its_data(
    cluster: Rig, traffic: Traffic, target: Target, tmp_path: Path
) -> None:
    key = tmp_path / "key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    folder = tmp_path / "backups"
    settings = (f"backup_folder={folder}", f"backup_public_key={key}.pub")
    with traffic:
        visitors = [upload_picture(cluster, size) for size in SIZES]
        cluster.run("redis1", f"{ADMIN} set others:key then")
        expire_soon(target, visitors)
        expire_at = time.monotonic() + EXPIRY_SECONDS
        outcome = commands.backup(cluster.topology, *settings)
    assert outcome.exit_code == 0, outcome.output
    assert traffic.totals.clean, str(traffic.totals)
    (file,) = folder.glob("[!.]*")
    assert f"{file}: " in outcome.output and visitors[0].picture not in file.read_bytes()

    cluster.run("redis1", LOSE_ALL_DATA)
    new_visitor = upload_picture(cluster, SIZES[0])
    cluster.run("redis1", f"{ADMIN} set others:new now")
    # As after a long outage, the sessions would have expired by now.
    time.sleep(max(0, expire_at - time.monotonic()))
    refused = cluster.deploy(f"backup={file}", script="restore.py")
    assert refused.exit_code == 1 and "is encrypted: add its private key" in refused.output
    data = (f"backup={file}", f"backup_private_key={key}")
    restore = cluster.deploy(*data, script="restore.py")
    assert restore.exit_code == 0, restore.output
    assert [visitor.has_picture for visitor in (*visitors, new_visitor)] == [True] * 4
    other_keys = cluster.run("redis1", f"{ADMIN} mget others:key others:new").splitlines()
    assert other_keys == ["", "now"]
    leftovers = f"ls -d {Paths.redis_state}/restore* /var/lib/redis/*.rdb 2>/dev/null || true"
    assert cluster.run("redis1", leftovers) == ""
