"""A site that c077cf9f has adopted, with ACLs for a user of its own; in this order."""

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from lab.versions import export
from tests.lab.by_hand import HOME, put, start_app, start_nginx
from tests.lab.moving import APP, SITE, Move
from tests.lab.rig import WORKER, Rig

pytestmark = pytest.mark.light
COMMAND = f"/usr/bin/env SERVER_ADDRESS=127.0.0.1 SERVER_PORT=8080 {JAVA} -jar {HOME}/shop.jar"


@pytest.fixture(scope="module")
def move(tmp_path_factory):
    one = Topology(f"session-upgrade-adopted{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(one).running() as rig:
        put(rig, "app1", f"{HOME}/application.properties", "shop.name=old")
        start_app(rig, "app1", light_jar(one), COMMAND)
        start_nginx(rig, "app1")
        yield Move.of(rig, tmp_path_factory.mktemp("site"))


def in_slot(move, command):
    process = move.rig.slots("app1", APP)["active"]["process"]
    return move.rig.run("app1", f"nsenter -t {process} -m runuser -u {APP} -- sh -c '{command}'")


def test_upgrade_restarts_nothing_and_keeps_the_way_back(move, tmp_path):
    rig, older = move.rig, {"PYTHONPATH": str(export("c077cf9f", tmp_path / "older"))}
    before = move.old_files(), move.answers()
    move.kit.run("init", "--adopt", *move.login(), **older)
    assert "adopt_folders" in (move.kit.folder / "group_data" / SITE).read_text()
    move.add_settings(f"java_command = {JAVA!r}", f"journey = {JOURNEY}", "watch_seconds = 0")
    move.kit.run("deploy", "-y", SITE, "--data=restarts=in_place", **older)
    slots = rig.slots("app1", APP)
    with move.visitors():
        move.run("deploy")
        assert rig.slots("app1", APP) == slots and move.answers() == before[1]
        move.run("deploy", "release_label=next")
    in_slot(move, f"touch /var/lib/{APP}/uploads/new")
    rig.run("app1", f"echo more >>{HOME}/uploads/new", user="admin")
    move.run("rollback", "release=original")
    assert (move.old_files(), move.answers()) == before
    assert move.runs_old_app() and not move.runs_slots()
    assert rig.run("app1", "systemctl is-enabled shop") == "enabled\n"


def test_new_acls_keep_the_groups_access_and_spare_roots_programs(move):
    rig, folder = move.rig, "/srv/pictures"
    rig.run("app1", f"install -d -o admin -g www-data -m 750 {folder}")
    put(rig, "app1", f"{folder}/convert.sh", "#!/bin/sh\necho converted")
    rig.run("app1", f"chmod 755 {folder}/convert.sh")
    move.run("deploy", f'adopt_folders={{"{folder}": ""}}')
    script = f"cd {folder}; umask 077; echo new >new.txt; [ -w convert.sh ] || ./convert.sh"
    assert in_slot(move, script) == "converted\n"
    assert rig.run("app1", f"runuser -u www-data cat {folder}/new.txt") == "new\n"
