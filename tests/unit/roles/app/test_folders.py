"""Owners of an app server's folders: the app's user must not control where root writes."""

from types import SimpleNamespace
from typing import Any

import pytest
from pyinfra.context import ctx_host
from pyinfra.facts.files import Directory
from pyinfra.facts.server import Groups, Os, Users

from roles.app import steps as app
from roles.app.facts import AppFacts
from tests.unit.doubles.environments import APP1, app_settings
from tests.unit.doubles.role import ARTIFACT, OneRole, role_facts

HOME = "/opt/site"
USER_FACTS = {"home": HOME, "shell": "/usr/sbin/nologin", "group": "site", "groups": []}
HOME_FACTS = {"user": "root", "group": "root", "mode": 755}
RELEASES_FACTS = {"user": "root", "group": "site", "mode": 750}


def commands(
    users: dict[str, Any], folders: dict[str, dict[str, Any]], patch: pytest.MonkeyPatch
) -> list[str]:
    """Return the commands that prepare a host with these users and folders."""
    found: list[str] = []
    facts: dict[type, object] = {Users: users, Groups: list(users), Os: "Linux"}

    def get_fact(fact: type, **options: str) -> object:
        return folders.get(options["path"]) if fact is Directory else facts.get(fact, "it is there")

    def run_now(name: str, run: object, is_due: Any, prepare: Any, **arguments: Any) -> None:
        if is_due():
            found.extend(str(command) for command in prepare._inner(**arguments))

    patch.setattr(app, "under_lock", run_now)
    patch.setattr(app, "install_release", lambda **_: None)
    run = OneRole(app_settings(app_name="site"), {APP1: role_facts(AppFacts)})
    with ctx_host.use(SimpleNamespace(get_fact=get_fact, noop=lambda _: None)):
        app.apply(run, APP1, ARTIFACT)
    return found


def test_app_user_owns_none_of_its_folders(monkeypatch: pytest.MonkeyPatch) -> None:
    executed = commands({}, {}, monkeypatch)
    assert [command.split()[-1] for command in executed] == ["site"] + [HOME] * 3 + [
        f"{HOME}/releases"
    ] * 3
    owners = [command.split()[1] for command in executed if command.startswith("chown")]
    assert owners == ["root:root", "root:site"]


def test_folder_owned_by_app_user_is_given_back_to_root(monkeypatch: pytest.MonkeyPatch) -> None:
    # As an earlier version of the kit created it.
    owned_by_app = HOME_FACTS | {"user": "site", "group": "site"}
    folders = {HOME: owned_by_app, f"{HOME}/releases": RELEASES_FACTS}
    assert commands({"site": USER_FACTS}, folders, monkeypatch) == [f"chown root:root {HOME}"]


def test_correct_folders_are_not_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    folders = {HOME: HOME_FACTS, f"{HOME}/releases": RELEASES_FACTS}
    assert commands({"site": USER_FACTS}, folders, monkeypatch) == []
