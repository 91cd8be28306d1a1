"""A VM with a hand-made Spring site and its Redis moves in, and out again; in this order."""

from runpy import run_path

import pytest

from lab.topology import PROJECT, Topology
from tests.lab.by_hand import HOME, put, start_app, start_nginx
from tests.lab.guides import Reader
from tests.lab.moving import APP, Move
from tests.lab.rig import JAR_BOOT4, WORKER, Rig

PASSWORD = "only-for-redis"
COMMAND = (
    "/usr/bin/java -XX:TieredStopAtLevel=1 -jar -Dshop.token=only-an-option shop.jar"
    " --spring.profiles.active=prod --spring.config.additional-location=/etc/shop.yml"
)
# Spring finds the first one in the working directory.
FILES = {
    f"{HOME}/config/application-prod.yml": """
spring.config.import: secrets.properties,file:${user.home}/.shop[.yml]
spring.servlet.multipart.max-file-size: 3MB
""",
    # The namespace decides whether sessions are kept.
    f"{HOME}/config/secrets.properties": f"""
spring.data.redis.password={PASSWORD}
spring.session.data.redis.namespace=shop
""",
    "/home/admin/.shop": "server.server-header: ${shop.key} ${user.name} ${user.dir}",
    "/etc/shop.yml": "shop.key: only-in-a-file",
}
PATIENT = ("readiness_timeout = 300", "smoke_timeout = 60", "session_gate_timeout = 60")


@pytest.fixture(scope="module")
def move(tmp_path_factory):
    with Rig(Topology(f"session-adoption{WORKER}", "bookworm", {"app": 1})).running() as rig:
        rig.run(
            "app1",
            "apt-get install -qq --no-install-recommends default-jre-headless redis-server "
            ">/dev/null",
        )
        rig.run(
            "app1",
            f"echo requirepass {PASSWORD} >>/etc/redis/redis.conf; systemctl restart redis-server",
        )
        for path, text in FILES.items():
            put(rig, "app1", path, text)
        start_app(rig, "app1", PROJECT / JAR_BOOT4, COMMAND)
        start_nginx(rig, "app1")
        yield Move.of(rig, tmp_path_factory.mktemp("site"))


@pytest.fixture
def reader(move):
    return Reader.on(move.rig, move.kit)


def test_init_changes_nothing_and_keeps_the_secrets_out_of_git(move, reader):
    # An app may write files until it has served its first page.
    move.answers()
    before = move.rig.files()["app1"]
    output = reader.follow("moving-in#")
    assert move.rig.files()["app1"] ^ before == set()
    assert output.count("HOST KEY") == 1
    folder = move.kit.folder
    public = [
        f for f in folder.rglob("*") if f.is_file() and "private" not in f.relative_to(folder).parts
    ]
    assert not any(b"only-" in file.read_bytes() for file in public) and "only-" not in output
    assert (folder / "private/production/.gitignore").read_text() == "*\n"
    # The lab's settings replace the options.
    carried = run_path(str(folder / "group_data/production.py"))["app_java_opts"]
    move.add_settings(f'app_java_opts += " {carried}"', *PATIENT)


def test_old_site_serves_on_if_the_new_app_cannot_read_its_sessions(move):
    before = move.old_files(), move.answers()
    with move.visitors():
        output = move.run("deploy", "session_namespace=another", exit_code=1)
    assert "a session of the old app can't be read" in output
    assert "The old site serves as before." in output
    assert (move.old_files(), move.answers()) == before and not move.runs_slots()


def test_visitors_keep_their_sessions_on_the_way_in_and_back(move, reader):
    files, answers = move.old_files(), move.answers()
    assert answers == "301 , 403 , 200 max-age=300, 200 max-age=300, "
    with move.visitors() as visitors:
        reader.add("group_data/production.py", "watch_seconds = 5")
        output = reader.follow("moving-in#The first deploy")
        assert "Watch the release" in output and " 0 failed" in output and ", 0 ended." in output
        assert move.answers() == answers and not move.runs_old_app()
        assert "namespace" not in output and "max-file-size" not in output
        assert move.rig.run("app1", "systemctl is-enabled shop || true") == "disabled\n"
        slot = move.rig.slots("app1", APP)["active"]
        variables = move.rig.run("app1", f"cat /proc/{slot['process']}/environ")
        assert "SHOP_MAIL_KEY=only-in-the-unit" in variables
        headers = move.rig.run("app1", f"curl -sI {move.rig.address('app1')}:{slot['port']}/")
        assert f"Server: only-in-a-file admin {HOME}" in headers
        assert "contains exactly what the visitor sent" in output
        assert "Nothing was changed" in move.run("deploy")
        visitors.join()

        assert "rollback production.py --data release=original" in output
        assert "crash" not in reader.follow("moving-in#The way back")
    assert (move.old_files(), move.answers()) == (files, answers) and not move.runs_slots()
    assert move.rig.run("app1", "systemctl is-enabled shop") == "enabled\n"
