"""Three hand-made sites that differ from the usual one, each on a VM of its own."""

import re
import shutil

import pytest

from lab.light import JAVA, light_jar
from lab.topology import PROJECT, Topology
from tests.lab.authority import DIRECTORY, Authority
from tests.lab.by_hand import CERTIFICATE, HOME, NAME, put, start_app, start_nginx
from tests.lab.compose import HOST, ComposeReader, compose_project
from tests.lab.container_guests import PASSWORD, Guest, served, staying
from tests.lab.guides import Reader, blocks
from tests.lab.moving import APP, PATIENT, Move
from tests.lab.rig import Rig, wait_until

pytestmark = pytest.mark.sweep


@pytest.fixture
def shop(rig):
    return Move.kept_with(rig)


def one_vm(name, light=True):
    return Rig(Topology(f"sweep-{name}", "bookworm", {"app": 1}, light=light)).running()


OWN_JAVA = "/home/admin/jdk/java"
CI_AGENT = f"""umask 027
export SERVER_PORT=8080 SERVER_ADDRESS=127.0.0.1
(nohup {OWN_JAVA} -jar -Dspring.profiles.active=live @options shop.jar >/dev/null 2>&1 &)
while sleep 60; do :; done
"""
FILES = {
    "/srv/agent.sh": CI_AGENT,
    f"{HOME}/options": "-Dshop.name=from-the-file",
    "/etc/systemd/system/shop.service.d/group.conf": "[Service]\nGroup=www-data",
}
NGINX_CONF = f"""user www-data;
pid /run/nginx.pid;
events {{ worker_connections 512; }}
http {{
    include /etc/nginx/conf.d/*.conf;
    client_max_body_size 80m;
    ssl_certificate /etc/letsencrypt/live/{NAME}/fullchain.pem;
    ssl_certificate_key /etc/letsencrypt/live/{NAME}/privkey.pem;
    upstream spring {{ server 127.0.0.1:8080; }}
    server {{
        listen 443 ssl;
        server_name {NAME};
        include live.inc;
        location /uploads/ {{ root /var/www; }}
        location / {{
            include proxy_params;
            proxy_pass $live;
        }}
    }}
}}
"""
# All files of the old app, with their owners, modes and ACLs.
OLD_FILES = f"ls -lR --time-style=+ {HOME}; ls -ld --time-style=+ /home/admin; id admin"
OLD_SURROUNDINGS = ["admin:www-data", HOME, "0027", "HOME=/home/admin"]


def surroundings(rig, process=None):
    """Return the user, folder, umask and home of a process; by default, of the active slot."""
    process = process or rig.slots("app1", APP)["active"]["process"]
    script = (
        f"cd /proc/{process}; stat -c %U:%G .; readlink cwd; grep Umask status | cut -f2;"
        " tr '\\0' '\\n' <environ | grep -E '^(HOME|STATE_DIRECTORY|CACHE_DIRECTORY)='"
    )
    return rig.run("app1", script).split()


def statuses(rig):
    """Return those of a page, of a static file, and of an upload that needs nginx.conf's limit."""
    visit = f"curl -sk -o /dev/null -w '%{{http_code}} ' --connect-to ::127.0.0.1: https://{NAME}"
    upload = f"head -c 15000000 /dev/zero | {visit}/news --data-binary @-"
    return rig.run("app1", f"{visit}/news; {visit}/uploads/note.txt; {upload}").split()


class TestAppOfACiJob:
    """A CI agent has left the app running, and its server block is in a hand-written nginx.conf.

    The app keeps its surroundings, the agent its work, and the way back restores nginx.conf.
    """

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with one_vm("ci-job") as rig:
            yield rig

    def test_site_is_set_up_by_hand(self, rig):
        for path, text in FILES.items():
            put(rig, "app1", path, text)
        rig.run("app1", f"install -D {JAVA} {OWN_JAVA}")
        # shop.service is the CI agent here.
        start_app(rig, "app1", light_jar(rig.topology), "/bin/sh /srv/agent.sh")
        start_nginx(rig, "app1")
        put(rig, "app1", "/etc/nginx/live.inc", "set $live http://spring;")
        put(rig, "app1", "/etc/nginx/nginx.conf", NGINX_CONF)
        rig.run("app1", "echo 'proxy_http_version 1.1;' >>/etc/nginx/proxy_params")
        rig.run("app1", "systemctl restart nginx")

        assert statuses(rig) == ["200"] * 3

    def test_init_follows_the_options_into_their_file(self, shop):
        shop.init("--adopt")

        settings = (shop.kit.folder / "group_data/production.py").read_text()
        for carried in ('spring_profiles = "live"', "-Dshop.name=from-the-file"):
            assert carried in settings
        shop.add_light_settings(java=OWN_JAVA)

    def test_missing_working_directory_is_refused(self, shop):
        missing = "/home/admin/other"
        assert missing in shop.run("deploy", f"app_working_directory={missing}", exit_code=1)

    def test_app_keeps_its_surroundings_and_the_agent_its_work(self, rig, shop):
        agent_and_files = f"systemctl show -p MainPID -p UnitFileState shop; {OLD_FILES}"
        before = rig.run("app1", agent_and_files)

        shop.run("deploy", "restarts=in_place", "allow_session_loss=true")

        assert surroundings(rig) == OLD_SURROUNDINGS and not shop.runs_old_app()
        assert rig.run("app1", agent_and_files) == before
        # nginx is in the app's group.
        folders = f"/var/lib/session-cluster-sessions/{APP}@* /var/cache/session-cluster/{APP}@*"
        assert set(rig.run("app1", f"stat -c %a {folders}").split()) == {"700"}
        shop.run("verify")

    def test_server_block_has_left_nginx_conf_and_answers_as_before(self, rig, shop):
        assert "proxy_pass" not in rig.run("app1", "cat /etc/nginx/nginx.conf")
        assert statuses(rig) == ["200"] * 3
        assert shop.report(shop.run("deploy", "restarts=in_place"))["nothing_to_do"]

    def test_sessions_survive_a_user_of_the_apps_own_and_the_rollback(self, rig, shop):
        own_user = ("app_user=", "app_working_directory=", f"java_command={JAVA}")
        with shop.visitors() as visitors:
            shop.run("deploy", *own_user, "restarts=in_place")
            assert surroundings(rig)[:2] == [f"{APP}:{APP}", f"/var/lib/{APP}"]

            visitors.join()
            shop.run("rollback")
            assert surroundings(rig) == OLD_SURROUNDINGS

    def test_way_back_restores_everything_and_retire_leaves_it(self, rig, shop):
        files = rig.run("app1", OLD_FILES)

        shop.run("rollback", "release=original")

        assert surroundings(rig, "$(pgrep -f [s]hop.jar$)") == OLD_SURROUNDINGS
        assert rig.run("app1", "cat /etc/nginx/nginx.conf") == NGINX_CONF
        assert statuses(rig) == ["200"] * 3

        rig.run("app1", "systemctl stop nginx")
        shop.retire()
        assert rig.run("app1", OLD_FILES) == files and shop.runs_old_app()


PUBLIC_NAME = "shop.example"
PLAIN_SITE = f"""server {{
    listen 80;
    server_name {PUBLIC_NAME};
    location / {{ proxy_pass http://127.0.0.1:8080; }}
}}"""
CERTBOT = f"""set -e
apt-get install -qq --no-install-recommends nginx python3-certbot-nginx >/dev/null 2>&1
systemctl restart nginx
certbot -q -n --nginx -d {PUBLIC_NAME} --server {DIRECTORY} \\
    --agree-tos --register-unsafely-without-email
"""


def served_certificate(rig):
    handshake = f"openssl s_client -connect 127.0.0.1:443 -servername {PUBLIC_NAME} </dev/null 2>&1"
    return rig.run("app1", f"{handshake} | openssl x509 -noout -serial")


class TestSiteWithCertbot:
    """The operator's certbot goes on renewing after the adoption, until the kit takes that over."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with one_vm("certbot") as rig:
            yield rig

    def test_site_is_set_up_by_hand(self, rig):
        authority = Authority(rig)
        authority.begin()
        authority.lead(PUBLIC_NAME, "app1")
        command = f"/usr/bin/env SERVER_ADDRESS=127.0.0.1 SERVER_PORT=8080 {JAVA} -jar shop.jar"
        start_app(rig, "app1", light_jar(rig.topology), command)
        put(rig, "app1", "/etc/nginx/conf.d/shop.conf", PLAIN_SITE)
        rig.run("app1", CERTBOT)

    def test_adoption_keeps_the_certificate(self, rig, shop):
        before = served_certificate(rig)
        shop.init("--adopt")
        shop.add_light_settings()
        shop.run("deploy")
        assert served_certificate(rig) == before

    def test_certbot_renews_it_and_leaves_the_kits_files_as_they_are(self, rig):
        before, files = served_certificate(rig), "cat /etc/nginx/sites-enabled/*"
        sites = rig.run("app1", files)

        rig.run("app1", "certbot -q renew --force-renewal --no-random-sleep-on-renew")

        wait_until(lambda: served_certificate(rig) != before)
        assert rig.run("app1", files) == sites

    def test_kit_takes_the_certificates_over(self, rig, shop):
        before, site = served_certificate(rig), shop.kit.folder / "nginx/production.conf"
        site.write_text(re.sub(r"ssl_certificate.*", "", site.read_text()))
        acme = ("tls=acme", f"acme_directory={DIRECTORY}")

        shop.run("deploy", *acme)

        assert served_certificate(rig) != before
        assert "issued by a CA" in shop.run("verify", *acme)


GUESTBOOK = PROJECT / "tests/apps/guestbook/target/guestbook.jar"
LOGIN = ("--login=guest", "--password-from=GUESTBOOK_PASSWORD", "--shows=Guest book")
NGINX_IN_CONTAINER = f"""
upstream apps {{ server shop1:8080; server shop2:8080; }}
server {{
    listen 80;
    return 301 https://$host$request_uri;
}}
server {{
    listen 443 ssl;
    ssl_certificate /etc/letsencrypt/live/{NAME}/fullchain.pem;
    ssl_certificate_key /etc/letsencrypt/live/{NAME}/privkey.pem;
    add_header X-From container;
    location / {{
        proxy_set_header Host $host;
        proxy_set_header X-Forwarded-Proto $scheme;
        proxy_pass http://apps;
    }}
}}
"""


class TestSiteInContainers:
    """As in docs/moving-in.md, nginx, two Spring apps and Redis leave containers, and return.

    The containers are real, but Docker Compose is a stand-in: compose.py says what it can't show.
    The same guests stay logged in through all steps, so this story can't be resumed.
    """

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with one_vm("containers", light=False) as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def reader(cls, rig):
        """Provide a reader whose VM runs the guide's example."""
        kit = Move.kept_with(rig).kit
        plain, folder, secret = Reader.on(rig, kit), kit.folder, f"GUESTBOOK_PASSWORD={PASSWORD}\n"
        shutil.copy(GUESTBOOK, folder / "shop.jar")
        (folder / "app.env").write_text(f"{secret}SPRING_DATA_REDIS_HOST=redis\n")
        plain.add("private/app.env", secret)
        plain.add("nginx.conf", NGINX_IN_CONTAINER)
        plain.add("compose.yaml", blocks("moving-in#From Docker Compose")[0][1])
        names = {
            **plain.names,
            "--ssh-user ubuntu": f"--ssh-user admin {plain.init_options[0]}",
            "shop.example": NAME,
            "/account": "/",
            "curl ": "curl -k ",
        }
        options, variables = (*plain.init_options, *LOGIN), {"GUESTBOOK_PASSWORD": PASSWORD}
        with compose_project(rig, folder, GUESTBOOK) as compose:
            rig.run(HOST, CERTIFICATE)
            for services in (["redis"], ["shop1", "shop2"], ["nginx"]):
                compose.run("up", *services)
            yield ComposeReader(kit, names, options, variables, compose)

    @pytest.fixture(scope="class")
    @classmethod
    def guests(cls, rig, reader):
        with staying(*(Guest(rig.address(HOST), f"entry {n}") for n in range(3))) as guests:
            yield guests

    def test_kits_site_starts_next_to_the_containers(self, shop, reader, guests):
        with served(guests, "container"):
            reader.follow("moving-in#Give Redis a port")
            reader.follow("moving-in#Write the settings", exit_codes={"init": 1})
            shop.add_settings('firewall = "auto"', *PATIENT)
            reader.follow("moving-in#Deploy next to the containers")
            reader.names["VALUE"] = guests[0].client.cookies["SESSION"]
            reader.follow("moving-in#Check a session")

    def test_ports_of_the_containers_are_refused_while_these_run(self, reader, guests):
        kit, site = reader.kit, reader.kit.folder / "nginx/shop.conf"
        site.write_text(site.read_text().replace("8000", "80").replace("8443", "443"))
        with served(guests, "container"):
            refusal = kit.run("deploy", "-y", "production.py", exit_code=1, **reader.variables)
        assert "port 443" in refusal

    def test_guests_move_to_the_kit_without_a_start_of_the_app(self, rig, reader, guests):
        process = rig.slots(HOST, "shop")["active"]["process"]
        with served(guests, "container", "nobody", "kit"):
            reader.follow("moving-in#Hand the ports over")
        assert rig.slots(HOST, "shop")["active"]["process"] == process

        with served(guests, "kit"):
            reader.follow("moving-in#Remove the old apps")

    def test_old_and_new_guests_stay_logged_in_on_the_way_back(self, rig, reader, guests):
        with (
            staying(Guest(rig.address(HOST), "a later entry")) as later,
            served((*guests, *later), "kit", "nobody", "container"),
        ):
            reader.follow("moving-in#Return to the containers")
        assert not rig.run(HOST, "pgrep -l 'java|nginx' || true")
