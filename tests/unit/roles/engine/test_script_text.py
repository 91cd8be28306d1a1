import subprocess
from pathlib import Path
from subprocess import PIPE

import pytest

from roles.engine.declared_script import Script
from roles.engine.scripts import script_text


def output(text: str) -> str:
    shell = ["sh", "-s"]
    return subprocess.run(shell, input=text, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize(
    "value",
    [
        "plain",
        "",
        "it's",
        '"',
        "$HOME `id` $(id)",
        "\\n \\",
        "a\nb\n\n",
        " ; rm # *",
        "그림",
        "main\n}",
    ],
)
def test_script_gets_every_value_unchanged(tmp_path: Path, value: str) -> None:
    (tmp_path / "say.sh").write_text("printf '%s' \"$value\"")
    assert output(script_text(Script(f"{tmp_path}/say.sh"), {"value": value})) == value


def test_script_creates_folders_with_the_usual_mode_despite_umask(tmp_path: Path) -> None:
    (tmp_path / "make.sh").write_text("mkdir made; stat -c %a made; rmdir made")
    text = script_text(Script(f"{tmp_path}/make.sh"), {})
    shell = ["sh", "-c", "umask 077; exec sh -s"]
    result = subprocess.run(shell, input=text, capture_output=True, text=True, cwd=tmp_path)
    assert result.stdout == "755\n"


def test_command_that_reads_its_input_cannot_consume_the_script(tmp_path: Path) -> None:
    (tmp_path / "eat.sh").write_text("cat\necho 'the rest'")
    assert output(script_text(Script(f"{tmp_path}/eat.sh"), {})) == "the rest\n"


def test_command_that_reads_its_input_does_not_wait(tmp_path: Path) -> None:
    (tmp_path / "wait.sh").write_text("cat\necho 'the rest'")
    # Standard input stays open, as it does over SSH.
    command = ["timeout", "5", "sh", "-s"]
    with subprocess.Popen(command, stdin=PIPE, stdout=PIPE, text=True) as shell:
        assert shell.stdin and shell.stdout
        shell.stdin.write(script_text(Script(f"{tmp_path}/wait.sh"), {}))
        shell.stdin.flush()
        assert shell.stdout.readline() == "the rest\n"


def test_script_is_not_sent_without_an_input() -> None:
    with pytest.raises(ValueError, match=r"^remove\.sh needs the variables name$"):
        script_text(Script("remove.sh", inputs="folder name"), {"folder": "/srv"})
