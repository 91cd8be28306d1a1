"""root writes a snapshot only where Redis's user can't place a link."""

import os
import subprocess
from hashlib import sha256

from tests.unit.doubles.shell_scripts import text_of_script

SNAPSHOT = b"REDIS0009 and the sessions"


def owner_and_mode(path):
    found = path.lstat()
    return found.st_uid, found.st_mode & 0o777


def test_folder_stays_closed_to_redis_while_the_snapshot_arrives(tmp_path):
    folder = tmp_path / "restore-1"
    variables = {
        "folder": str(folder),
        "redis_account": "daemon",
        "redis_check": "true",
        "format": "REDIS0009",
        "bytes": str(len(SNAPSHOT)),
        "sha256": sha256(SNAPSHOT).hexdigest(),
        "memory": "1",
    }
    command = ["sh", "-c", f"exec 3<&0\n{text_of_script('receive_sessions', variables)}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as script:
        assert script.stdout.readline() == b"ready\n"
        assert owner_and_mode(folder) == (os.geteuid(), 0o700)
        assert script.communicate(SNAPSHOT, timeout=20)[0] == b"whole\n"
    # restore_sessions.sh writes there too, before it starts the second Redis.
    assert owner_and_mode(folder) == (os.geteuid(), 0o700)
    assert owner_and_mode(folder / "sessions.rdb") == (os.geteuid(), 0o600)
    assert (folder / "sessions.rdb").read_bytes() == SNAPSHOT
