"""The way back starts an old app with its own variables, which root must not obey."""

import os
import pwd
import subprocess

import pytest

from roles.agent.adoption.old_apps import LAUNCHER


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_no_program_gets_the_old_apps_variables_as_root(tmp_path):
    nobody = pwd.getpwnam("nobody")
    recorded = {
        "cmdline": "id\0-G\0",
        # The dynamic loader then prints the user of each program that it starts.
        "environ": "PATH=/usr/bin\0LD_SHOW_AUXV=1\0",
        "cwd": f"{tmp_path}\n",
        "ids": f"{nobody.pw_uid}\n{nobody.pw_gid}\n",
    }
    for name, text in recorded.items():
        (tmp_path / name).write_text(text)
    command = ["/usr/bin/python3", "-I", "-S", "-c", LAUNCHER]
    *loaded, groups = subprocess.check_output(command, cwd=tmp_path, text=True).splitlines()
    assert [int(line.split()[1]) for line in loaded if "AT_EUID" in line] == [nobody.pw_uid]
    assert groups == str(nobody.pw_gid)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can set its groups")
def test_old_app_gets_its_umask_back(tmp_path):
    recorded = {"cmdline": "/bin/sh\0-c\0umask\0", "environ": "", "cwd": "/\n", "ids": "0\n0\n"}
    for name, text in {**recorded, "umask": "0007"}.items():
        (tmp_path / name).write_text(text)
    command = ["/usr/bin/python3", "-I", "-S", "-c", LAUNCHER]
    assert subprocess.check_output(command, cwd=tmp_path, text=True) == "0007\n"
