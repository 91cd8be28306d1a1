"""parts/nginx.sh: worker limits in nginx's main file."""

import subprocess
from pathlib import Path

import pytest

from tests.unit.doubles.directives import read_directives
from tests.unit.doubles.role import PROJECT

CONNECTIONS, OPEN_FILES = 4096, 9000
DEBIANS_FILE = """\
user www-data;
worker_processes auto;
pid /run/nginx.pid;
include /etc/nginx/modules-enabled/*.conf;

events {
\tworker_connections 768;
\t# multi_accept on;
}

http {
\tgzip on;
}
"""
EXPECTED = DEBIANS_FILE.replace("768", "4096").replace(
    "events", "worker_rlimit_nofile 9000;\nevents"
)


def run(command: str, file: Path) -> subprocess.CompletedProcess[str]:
    """Run a command that uses the functions of parts/nginx.sh."""
    script = f'set -eu\nsay() {{ echo "$*"; }}\n. roles/lb/scripts/parts/nginx.sh\n{command}'
    return subprocess.run(
        ["sh", "-s", str(file)], input=script, cwd=PROJECT, capture_output=True, text=True
    )


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "nginx.conf"


def resize(file: Path, text: str) -> str:
    """Return the file after size_workers; a second run must not change it."""
    file.write_text(text)
    for _ in range(2):
        result = run(f'size_workers "$1" {CONNECTIONS} {OPEN_FILES}', file)
        assert (result.returncode, result.stdout, result.stderr) == (0, "", "")
        text, before = file.read_text(), text
    assert text == before
    assert [path.name for path in file.parent.iterdir()] == [file.name]
    return text


def test_only_worker_limits_change_in_debians_file(file: Path) -> None:
    assert resize(file, DEBIANS_FILE) == EXPECTED


@pytest.mark.parametrize(
    "text",
    [
        "events {}\n",
        "events{}",
        "user x;events { multi_accept on; }",
        "events\n{\n    worker_connections\t64 ;\n}\n",
        "events { use epoll; worker_connections 64; } http {}\n",
        "# events { worker_connections 1; }\n events {\n}\n",
        "events {\n#worker_connections 64;\nuse epoll; # worker_connections 65;\n}\n",
        "worker_rlimit_nofile 64;\nevents { worker_connections 64; }\n",
        "# worker_rlimit_nofile 64;\nevents { worker_connections 64; }\n",
        "user x; worker_rlimit_nofile  64; events { worker_connections 64; }\n",
        "events { worker_connections 64; }\nworker_rlimit_nofile 64;\n",
    ],
)
def test_both_limits_are_set_once_and_in_the_right_block(file: Path, text: str) -> None:
    original, changed = read_directives(text), read_directives(resize(file, text))
    assert changed.one("worker_rlimit_nofile") == [str(OPEN_FILES)]
    assert changed.blocks["events"].one("worker_connections") == [str(CONNECTIONS)]
    set_here = ("worker_rlimit_nofile", "worker_connections")
    for before, after in (
        (original, changed),
        (original.blocks["events"], changed.blocks["events"]),
    ):
        rest = [words for words in after.directives if words[0] not in set_here]
        assert rest == [words for words in before.directives if words[0] not in set_here]


@pytest.mark.parametrize("name", ["worker_connections", "worker_rlimit_nofile"])
@pytest.mark.parametrize(
    ("line", "number"),
    [
        ("NAME 64;", "64\n"),
        ("events { NAME\t64 ; }", "64\n"),
        ("use epoll; NAME 64; # 65", "64\n"),
        ("# NAME 64;", ""),
        ("x; #NAME 64;", ""),
        ("my_NAME 64;", ""),
        ("NAME_more 64;", ""),
    ],
)
def test_comments_and_other_directives_are_not_read_as_limit(
    file: Path, name: str, line: str, number: str
) -> None:
    file.write_text(line.replace("NAME", name) + "\n")
    assert run(f'directive_value {name} "$1"', file).stdout == number


def test_link_and_file_mode_are_kept(file: Path) -> None:
    elsewhere = file.with_name("elsewhere.conf")
    elsewhere.write_text(DEBIANS_FILE)
    elsewhere.chmod(0o660)
    file.symlink_to(elsewhere)
    assert run(f'size_workers "$1" {CONNECTIONS} {OPEN_FILES}', file).returncode == 0
    assert file.is_symlink() and elsewhere.read_text() == EXPECTED
    assert elsewhere.stat().st_mode & 0o777 == 0o660


def test_file_without_events_block_is_reported_and_unchanged(file: Path) -> None:
    file.write_text("include elsewhere.conf;\n")
    result = run(f'size_workers "$1" {CONNECTIONS} {OPEN_FILES}', file)
    assert result.returncode == 1
    assert result.stdout == f"{file} itself has no events block: add one there.\n"
    assert file.read_text() == "include elsewhere.conf;\n"
    assert [path.name for path in file.parent.iterdir()] == [file.name]
