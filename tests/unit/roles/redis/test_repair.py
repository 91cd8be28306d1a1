"""The repair of an append-only file, with Redis's own checker."""

import os
import subprocess

import pytest

from roles.engine.templates import render

SET, DEL = b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\nb\r\n", b"*2\r\n$3\r\nDEL\r\n$1\r\na\r\n"
ZEROS = bytes(4096)


@pytest.mark.parametrize(
    ("content", "repaired"),
    [
        (SET + DEL + ZEROS, SET + DEL),
        (SET + SET[:9] + ZEROS, SET),
        (SET + b"garbage\n", SET),
        (ZEROS, b""),
        (SET, None),
        (SET + ZEROS + DEL, None),
    ],
    ids=["zeros", "half a command", "garbage", "only zeros", "whole", "a logout would be undone"],
)
def test_damaged_end_is_cut_off_and_kept(tmp_path, content, repaired):
    folder, copy = tmp_path / "appendonlydir", tmp_path / "copy"
    folder.mkdir()
    (folder / "appendonly.aof.manifest").write_text("file b seq 1 type b\nfile i seq 1 type i\n")
    (folder / "i").write_bytes(content)
    script = render("redis/repair.sh", redis_data_folder=tmp_path, redis_damaged_file=copy)
    subprocess.run(["sh", "-c", script], env=os.environ | {"EXIT_STATUS": "1"}, check=True)
    found = (folder / "i").read_bytes(), copy.exists() and copy.read_bytes()
    assert found == ((content, False) if repaired is None else (repaired, content))
