"""A hand-made Spring shop with its own Redis shares a VM with a wiki, and moves to the kit.

A plain deploy is refused, because the shop is in its way. The operator follows docs/moving-in.md
instead: the shop is adopted while it has visitors, given back, and adopted again. A forum in the
wiki's nginx file moves in and out too. At last the shop retires. The wiki answers throughout.
"""

import re
from runpy import run_path

import pytest

from lab.topology import PROJECT, Topology
from session_cluster.rollout.plan.losses import ENDS_SESSIONS
from tests.lab import neighbours
from tests.lab.by_hand import HOME, NAME, put, start_app, start_nginx
from tests.lab.guides import Reader
from tests.lab.moving import APP, PATIENT, Move
from tests.lab.neighbours import page_of
from tests.lab.rig import JAR_BOOT4, Rig

pytestmark = pytest.mark.thorough

# Each secret begins with "only-".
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
JAVA_AND_REDIS = f"""set -e
apt-get install -qq --no-install-recommends default-jre-headless redis-server >/dev/null
echo requirepass {PASSWORD} >>/etc/redis/redis.conf
systemctl restart redis-server
"""
# A redirect to HTTPS, a protected page, an upload and the app's page, with their HSTS headers.
ANSWERS = "301 , 403 , 200 max-age=300, 200 max-age=300, "


@pytest.fixture(scope="module")
def rig():
    with Rig(Topology("story-adoption", "bookworm", {"app": 1})).running() as rig:
        yield rig


@pytest.fixture
def shop(rig):
    return Move.kept_with(rig)


@pytest.fixture
def reader(rig, shop):
    return Reader.on(rig, shop.kit)


def test_shop_and_wiki_are_set_up_by_hand(rig, shop):
    rig.run("app1", JAVA_AND_REDIS)
    for path, text in FILES.items():
        put(rig, "app1", path, text)
    start_app(rig, "app1", PROJECT / JAR_BOOT4, COMMAND)
    start_nginx(rig, "app1")
    neighbours.start_wiki(rig)

    assert shop.answers() == ANSWERS
    assert page_of(rig, "wiki") == "the wiki"


def test_plain_init_deploy_and_retire_refuse_to_touch_the_shop(rig, tmp_path):
    plain, before = Move.of(rig, tmp_path), rig.files()
    site = (f"--jar={PROJECT / JAR_BOOT4}", "--name=shop", f"--domain={NAME}", "--tls=off")
    redis = f"--redis=app1=admin@{rig.address('app1')}"

    refusals = plain.init(*site, redis, exit_code=1), plain.run("deploy", exit_code=1)
    plain.retire("shop", exit_code=1)

    for refusal in refusals:
        assert "/etc/systemd/system/shop.service" in refusal
        assert "/etc/nginx/sites-available/shop" in refusal
        assert "port 8080" in refusal
    assert "init --adopt" in refusals[0]
    assert rig.files() == before


def test_init_adopt_changes_nothing_and_keeps_the_secrets_out_of_git(rig, shop, reader):
    before, folder = rig.files(), shop.kit.folder

    output = reader.follow("moving-in#")

    assert rig.files() == before
    written = {file.relative_to(folder) for file in folder.rglob("*") if file.is_file()}
    with_secrets = {file for file in written if b"only-" in (folder / file).read_bytes()}
    assert {file.parts[:2] for file in with_secrets} == {("private", "production")}
    assert (folder / "private/production/.gitignore").read_text() == "*\n"
    assert "only-" not in output
    settings = run_path(str(folder / "group_data/production.py"))
    assert settings["session_namespace"] == "shop"
    # The upload limit stays in the app's file.
    assert "spring_properties" not in settings
    # The lab's settings replace the options.
    shop.add_settings(f'app_java_opts += " {settings["app_java_opts"]}"', *PATIENT)


def test_old_shop_serves_on_if_the_new_app_cannot_read_its_sessions(shop):
    files = shop.old_files()

    with shop.visitors():
        output = shop.run("deploy", "session_namespace=another", exit_code=1)

    assert "a session of the old app can't be read" in output
    assert shop.old_files() == files and shop.answers() == ANSWERS
    assert shop.runs_old_app() and not shop.runs_slots()


def test_visitors_keep_their_sessions_on_the_way_in_and_back(rig, shop, reader):
    files = shop.old_files()
    reader.add("group_data/production.py", "watch_seconds = 5")

    with shop.visitors() as visitors:
        reader.follow("moving-in#The first deploy")

        assert shop.answers() == ANSWERS and page_of(rig, "wiki") == "the wiki"
        assert not shop.runs_old_app()
        assert rig.run("app1", "systemctl is-enabled shop || true") == "disabled\n"
        # The new app has the old one's variables, configuration files, user and folder.
        slot = rig.slots("app1", APP)["active"]
        variables = rig.run("app1", f"cat /proc/{slot['process']}/environ")
        assert "SHOP_MAIL_KEY=only-in-the-unit" in variables
        headers = rig.run("app1", f"curl -sI {rig.address('app1')}:{slot['port']}/")
        assert f"Server: only-in-a-file admin {HOME}" in headers
        assert shop.report(shop.run("deploy"))["nothing_to_do"]

        visitors.join()
        reader.follow("moving-in#The way back")

    assert shop.old_files() == files and shop.answers() == ANSWERS
    assert not shop.runs_slots()
    assert rig.run("app1", "systemctl is-enabled shop") == "enabled\n"


def test_second_adoption_is_undone_until_its_differences_are_accepted(shop):
    files, site = shop.old_files(), shop.kit.folder / "nginx/production.conf"
    # This opens the protected page.
    site.write_text(site.read_text().replace("/compose", "/closed"))

    refusal = shop.run("deploy", "watch_seconds=0", exit_code=1)

    assert f"https://{NAME}/compose" in refusal
    assert shop.old_files() == files and shop.answers() == ANSWERS
    assert shop.runs_old_app() and not shop.runs_slots()

    with shop.visitors():
        shop.run("deploy", "watch_seconds=0", re.search(r"accept_differences=[\w,]+", refusal)[0])

    assert "403" not in shop.answers()
    assert shop.runs_slots() and not shop.runs_old_app()


def test_deploy_does_not_replace_a_unit_that_somebody_has_written_since(rig, shop):
    unit, text = f"/etc/systemd/system/{APP}.service", "[Service]\nExecStart=/bin/sleep 1\n"
    rig.run("app1", f"mv {unit} /root/unit")
    put(rig, "app1", unit, text)

    assert unit in shop.run("deploy", exit_code=1)

    assert rig.run("app1", f"cat {unit}") == text
    rig.run("app1", f"mv /root/unit {unit}")


def test_forum_leaves_the_wikis_file_and_its_way_back_keeps_the_wikis_edits(rig):
    neighbours.start_forum(rig)
    forum, page = Move.kept_with(rig, "forum"), page_of(rig, "forum")

    forum.init("--adopt", "--domain=forum.localhost", "--name=forum-site")
    forum.add_light_settings('restarts = "in_place"')
    assert ENDS_SESSIONS in forum.run("deploy", exit_code=1) and neighbours.runs_old_forum(rig)
    forum.run("deploy", "allow_session_loss=true")

    assert "wiki" not in (forum.kit.folder / "nginx/production.conf").read_text()
    assert not neighbours.runs_old_forum(rig)
    assert (page_of(rig, "forum"), page_of(rig, "wiki")) == (page, "the wiki")

    neighbours.edit_wiki(rig, "edited")
    forum.run("rollback", "release=original")

    assert neighbours.runs_old_forum(rig)
    assert (page_of(rig, "forum"), page_of(rig, "wiki")) == (page, "edited")


def test_shop_retires_and_leaves_its_old_folder_and_the_other_sites(rig, shop):
    old_folder = f"ls -lR --time-style=+ {HOME}"
    before = rig.run("app1", old_folder), page_of(rig, "forum"), page_of(rig, "wiki")

    shop.retire()

    assert not shop.runs_slots()
    assert NAME not in rig.run("app1", "nginx -T 2>&1")
    assert (rig.run("app1", old_folder), page_of(rig, "forum"), page_of(rig, "wiki")) == before
