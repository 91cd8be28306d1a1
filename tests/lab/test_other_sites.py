"""Two apps and a wiki share one nginx file. Whatever the kit does with one, the others work."""

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from lab.versions import export
from tests.lab.by_hand import HOME, put, start_app
from tests.lab.moving import SITE, Move
from tests.lab.rig import WORKER, Rig, wait_until

pytestmark = pytest.mark.light
FILE = "/etc/nginx/sites-available/sites"
FORUM = """server {
    listen 80; server_name forum.localhost;
    location / { proxy_pass http://127.0.0.1:9000; }
}"""
SITES = f"""map $host $text {{ default "the wiki"; }}
server {{ listen 80; server_name wiki.localhost; return 200 $text; }}
server {{
    listen 80; server_name shop.localhost; server_tokens off;
    location / {{ proxy_pass http://127.0.0.1:8080; }}
}}
{FORUM}
"""


def java_at(port):
    return f"/usr/bin/env SERVER_ADDRESS=127.0.0.1 SERVER_PORT={port} {JAVA} -jar {HOME}/shop.jar"


@pytest.fixture
def rig():
    one = Topology(f"session-other-sites{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(one).running() as rig:
        start_app(rig, "app1", light_jar(one), java_at(8080))
        units = "/etc/systemd/system"
        rig.run("app1", f"sed s/8080/9000/ {units}/shop.service >{units}/forum.service")
        rig.run("app1", "systemctl enable -q --now forum && apt-get install -qq nginx curl")
        put(rig, "app1", FILE, SITES)
        rig.run("app1", f"cd /etc/nginx/sites-enabled && rm default && ln -s {FILE} .")
        rig.run("app1", "systemctl restart nginx")
        yield rig


def adopt(rig, folder, name, **environment):
    (folder / name).mkdir(exist_ok=True)
    move = Move.of(rig, folder / name)
    options = (f"--domain={name}.localhost", f"--name={name}-site")
    move.kit.run("init", "--adopt", *move.login(), *options, **environment)
    move.add_settings(f"java_command = {JAVA!r}", f"journey = {JOURNEY}", 'restarts = "in_place"')
    return move, move.kit.run("deploy", "-y", SITE, **environment)


def retire(move, name):
    rig = move.rig
    rig.run("app1", "touch -d -2min /var/log/nginx/*.log")
    login = ("--ssh-user=admin", f"--ssh-key={rig.topology.state}/id_ed25519", "--sudo")
    return move.kit.run("retire", "-y", rig.address("app1"), f"--data=app_name={name}-site", *login)


def assert_serves(rig, wiki, *apps):
    def page(name):
        return rig.run("app1", f"curl -sf -H 'Host: {name}.localhost' http://127.0.0.1/news")

    # Old workers may still answer just after a reload.
    wait_until(lambda: len(set(rig.run("app1", "ps -C nginx -o args=").splitlines())) == 2, 30)
    # The wiki comes first in the file, so it also gets the unknown names.
    assert page("wiki") == page("unknown") == wiki
    assert all(page(name) != wiki for name in apps)


def test_two_adoptions_the_way_back_and_retire(rig, tmp_path):
    shop, plan = adopt(rig, tmp_path, "shop")
    assert "forum.localhost, wiki.localhost stay where they are" in plan
    assert "wiki" not in (shop.kit.folder / "nginx/production.conf").read_text()
    forum, _ = adopt(rig, tmp_path, "forum")
    rig.run("app1", f"sed -i 's/the wiki/edited/' {FILE} && systemctl restart nginx")
    assert_serves(rig, "edited", "shop", "forum")
    shop.run("rollback", "release=original")
    assert_serves(rig, "edited", "shop", "forum")
    retire(forum, "forum")
    assert_serves(rig, "edited", "shop")


@pytest.mark.parametrize("leaving", ["retire", "the way back"])
def test_sites_that_version_0_4_has_taken_along(rig, tmp_path, leaving):
    shop, _ = adopt(rig, tmp_path, "shop", PYTHONPATH=str(export("d9b26dd5", tmp_path / "older")))
    if leaving == "retire":
        assert "(forum.localhost, wiki.localhost) move to" in retire(shop, "shop")
        assert_serves(rig, "the wiki", "forum")
        return
    (tmp_path / "forum").mkdir()
    refusal = Move.of(rig, tmp_path / "forum").init("--adopt", exit_code=1)
    assert "Cut its server blocks" in refusal and "Deploy shop-site" in refusal
    (own,) = shop.kit.folder.rglob("production.conf")
    own.write_text(own.read_text().replace(FORUM, "").replace("200 $text", "200 edited"))
    own.write_text(
        own.read_text().replace("80; server_name wiki", "80 default_server; server_name wiki")
    )
    put(rig, "app1", "/etc/nginx/sites-enabled/the-forum", FORUM)
    shop.run("deploy")
    adopt(rig, tmp_path, "forum")
    shop.run("rollback", "release=original")
    assert_serves(rig, "edited", "shop", "forum")
