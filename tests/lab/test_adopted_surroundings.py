"""An app that a CI job has left running keeps its surroundings; in this order."""

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from tests.lab.by_hand import HOME, put, start_app, start_nginx
from tests.lab.moving import APP, Move
from tests.lab.rig import WORKER, Rig

pytestmark = pytest.mark.light
OWN_JAVA = "/home/admin/jdk/java"
AGENT = f"""umask 027
export SERVER_PORT=8080 SERVER_ADDRESS=127.0.0.1
(nohup {OWN_JAVA} -jar -Dspring.profiles.active=live @options shop.jar >/dev/null 2>&1 &)
while sleep 60; do :; done
"""
FILES = {
    "/srv/agent.sh": AGENT,
    f"{HOME}/options": "-Dshop.name=from-the-file",
    f"{HOME}/application.properties": "spring.config.import=first.properties,file:./link.yml",
    f"{HOME}/first.properties": "server.forward-headers-strategy=framework",
    "/root/private.yml": "server.servlet.context-path: /only-for-root",
    "/etc/systemd/system/shop.service.d/group.conf": "[Service]\nGroup=www-data",
}
OWN_USER = ("app_user=", "app_working_directory=", f"java_command={JAVA}")
# All files of the old app, with their owners, modes and ACLs.
OLD_FILES = f"ls -lR --time-style=+ {HOME}; ls -ld --time-style=+ /home/admin; id admin"


@pytest.fixture(scope="module")
def move(tmp_path_factory):
    one = Topology(f"session-surroundings{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(one).running() as rig:
        for path, text in FILES.items():
            put(rig, "app1", path, text)
        rig.run("app1", f"install -D {JAVA} {OWN_JAVA}; ln -s /root/private.yml {HOME}/link.yml")
        # shop.service is the CI agent here.
        start_app(rig, "app1", light_jar(one), "/bin/sh /srv/agent.sh")
        start_nginx(rig, "app1")
        yield Move.of(rig, tmp_path_factory.mktemp("site"))


def surroundings(move, process=None):
    process = process or move.rig.slots("app1", APP)["active"]["process"]
    script = (
        f"cd /proc/{process}; stat -c %U:%G .; readlink cwd; grep Umask status | cut -f2;"
        " tr '\\0' '\\n' <environ | grep -E '^(HOME|STATE_DIRECTORY|CACHE_DIRECTORY)='"
    )
    return move.rig.run("app1", script).split()


AS_BEFORE = ["admin:www-data", HOME, "0027", "HOME=/home/admin"]


def test_init_follows_options_and_imports_with_the_apps_permissions(move):
    output = move.init("--adopt")
    settings = (move.kit.folder / "group_data/production.py").read_text()
    for carried in ('spring_profiles = "live"', "-Dshop.name=from-the-file", '"framework"'):
        assert carried in settings
    assert "only-for-root" not in settings and f"{HOME}/first.properties" in output
    assert "lives in shop.service" in output
    move.add_settings(f"java_command = {OWN_JAVA!r}", f"journey = {JOURNEY}", "watch_seconds = 0")


def test_server_without_the_folder_is_refused(move):
    output = move.run("deploy", "app_working_directory=/home/admin/other", exit_code=1)
    assert "/home/admin/other, which is missing or not accessible to admin" in output


def test_app_keeps_its_surroundings_and_the_agent_its_work(move):
    rig, agent = move.rig, "systemctl show -p MainPID -p UnitFileState shop"
    before = rig.run("app1", f"{agent}; {OLD_FILES}")
    output = move.run("deploy", "restarts=in_place")
    assert f"The app runs as admin:www-data in {HOME}, without a sandbox" in output
    assert surroundings(move) == AS_BEFORE and not move.runs_old_app()
    assert rig.run("app1", f"{agent}; {OLD_FILES}") == before
    # nginx is in the app's group.
    folders = f"/var/lib/session-cluster-sessions/{APP}@* /var/cache/session-cluster/{APP}@*"
    assert set(rig.run("app1", f"stat -c %a {folders}").split()) == {"700"}
    move.run("verify")


def test_sessions_survive_another_user_and_the_rollback(move):
    with move.visitors() as visitors:
        assert "The app's user changes" in move.run("deploy", *OWN_USER, "restarts=in_place")
        assert surroundings(move)[:2] == [f"{APP}:{APP}", f"/var/lib/{APP}"]
        visitors.join()
        move.run("rollback")
        assert surroundings(move) == AS_BEFORE


def test_way_back_restores_the_surroundings_and_retire_leaves_them(move):
    rig = move.rig
    before = rig.run("app1", OLD_FILES)
    move.run("rollback", "release=original")
    assert surroundings(move, "$(pgrep -f [s]hop.jar$)") == AS_BEFORE
    rig.run("app1", "systemctl stop nginx")
    login = ("--ssh-user=admin", f"--ssh-key={rig.topology.state}/id_ed25519", "--sudo")
    data = (f"--data=app_name={APP}", "--data=ssh_known_hosts_file=known_hosts")
    assert "Removed " in move.kit.run("retire", "-y", rig.address("app1"), *login, *data)
    assert rig.run("app1", OLD_FILES) == before and move.runs_old_app()
