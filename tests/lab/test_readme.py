"""The README's demo and daily routine work as printed, and its excerpts match the hosts' files.

test_guides.py and test_one_vm.py follow its section about the installed command.
"""

import re
import shlex

from lab.commands import BIN, lab_environment, run_process
from tests.lab.guides import blocks, missing_lines, session
from tests.lab.rig import WORKER, Rig

ROUTINE = blocks("../README#Deploy, switch and verify")


def output_of(rig, command):
    program, *arguments = shlex.split(command)
    path = program if program == "make" else str(BIN / program)
    ended = run_process([path, *arguments], lab_environment(rig.topology))
    output = ended.stdout + ended.stderr
    print(f"$ {command}\n{output}")
    assert ended.returncode == 0
    return output


def wrong_lines_of_diffs(rig, profile):
    """Each diff begins with `# HOST:FILE`, and leads from `sticky` to `clustered`."""
    other_profile = "+" if profile == "sticky" else "-"
    diffs = [text.splitlines() for language, text in ROUTINE if language == "diff"]
    assert diffs
    for title, *lines in diffs:
        host, file = title.removeprefix("# ").split(":")
        content = rig.run(host, f"cat {file}")
        for line in lines:
            if bool(missing_lines([line[1:]], content)) != line.startswith(other_profile):
                yield f"in {profile}: {line}"


def test_demo_and_routine_print_what_the_readme_shows():
    steps = [step for language, text in ROUTINE if language == "console" for step in session(text)]
    wrong, profiles = [], []
    with Rig.of(f"session-readme{WORKER}", "bookworm").running() as rig:
        assert "the visitor still has the same picture" in output_of(rig, "make demo")
        for command, shown in steps:
            wrong += missing_lines(shown, output_of(rig, command))
            if switch := re.search(r"session_profile=(\w+)", command):
                profiles.append(switch[1])
                wrong += wrong_lines_of_diffs(rig, switch[1])
    assert wrong == [] and profiles == ["sticky", "clustered"]
