"""When a deploy installs the hook with which needrestart replaces nginx."""

import pytest

from roles.engine.member import Member
from roles.lb import needrestart
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.doubles.lb import lb_settings
from tests.unit.doubles.role import OneRole

LB = Member("lb1", "192.0.2.1")


@pytest.mark.parametrize(
    ("found", "is_due"),
    [
        (None, True),
        (needrestart.hook_text() + "# Of another version.\n", True),
        (needrestart.hook_text(), False),
        ("#!/bin/sh\n# The operator's own.\n", False),
    ],
    ids=["missing", "outdated", "current", "foreign"],
)
def test_hook_is_installed_unless_it_is_current_or_foreign(tmp_path, monkeypatch, found, is_due):
    host, steps = FolderHost(tmp_path), []
    if found:
        host.write("needrestart/nginx.service", found)
    monkeypatch.setattr(needrestart, "under_lock", lambda is_due, **_: steps.append(is_due()))
    needrestart.install_hook(OneRole(lb_settings(), {LB: host.facts()}), LB)
    assert steps == [is_due]
