"""The settings and files that `init --adopt` writes; a folder stands in for the host's disk."""

from pathlib import Path
from posixpath import dirname

import pytest

from roles.app.artifact import read_artifact
from roles.engine.errors import RefusedError
from session_cluster.old_site.carrying import carry_over, free_ports
from session_cluster.old_site.finding import find_site
from session_cluster.old_site.survey import Entry, Process, Survey
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

HOME, SITE = "/home/ubuntu/shop", "/etc/nginx/sites-enabled/shop"
NGINX = {
    SITE: "server { server_name shop.example; location / { proxy_pass http://localhost:8080; } }"
}
REDIS_SESSIONS = (
    "spring-boot-3.5.0.jar",
    "spring-session-data-redis-3.5.0.jar",
    "lettuce-core-6.jar",
    "spring-data-redis-3.jar",
)


class Host:
    def __init__(self, *processes, nginx=NGINX, files=None, name="vm", address="10.0.0.1"):
        printed = "".join(f"# configuration file {file}:\n{text}\n" for file, text in nginx.items())
        self.name, self.files = name, files or {}
        self.survey = Survey("root", (address,), (8080,), printed, processes=processes)

    def read(self, path):
        return self.files[path].encode()

    def entry(self, path):
        is_folder = any(Path(path) in Path(file).parents for file in self.files)
        return Entry(path, is_folder, "ubuntu", 1) if is_folder or path in self.files else None

    def files_in(self, folder):
        return sorted(Path(file).name for file in self.files if dirname(file) == folder)

    def address_of(self, name):
        return name.replace("localhost", "127.0.0.1")


def java(command="-jar shop.jar", port=8080, **more):
    usual = {"folder": HOME, "user": "ubuntu", "ports": (port,), "unit": "shop.service"}
    return Process(str(port), ("java", *command.split()), **usual | more)


@pytest.fixture
def carry(tmp_path):
    def carried(process, files=None, libraries=()):
        instance = find_site([Host(process, files=files)], ()).instances[0]
        artifact = read_artifact(write_app(tmp_path / "shop.jar", *libraries))
        settings = cluster(app_name="shop-site").settings
        return carry_over(instance, artifact, settings, [], free_ports([8080, 18081], 8080))

    return carried


def own_file(*hosts, domains=()):
    site = find_site(hosts, domains)
    return site.front.own_file(site.routes[site.front], "new")


def test_secrets_leave_the_settings(carry):
    command = "-Xmx256m -Ddb.password=a -jar shop.jar"
    command += " --mail.url=smtp://u:b@host --shop.name=c --server.port=8080"
    carried = carry(
        java(command, environment=("KEY=d", "HOME=/home/ubuntu", "SSH_TTY=1", "SERVER_ADDRESS=0"))
    )
    assert carried.settings["app_java_opts"] == "-Xmx256m @/etc/shop-site/files/jvm.options"
    assert carried.files == {"jvm.options": b'"-Ddb.password=a"\n'}
    assert carried.properties == {"mail.url": "${ADOPTED_MAIL_URL}", "shop.name": "c"}
    assert carried.variables == {"KEY": "d", "ADOPTED_MAIL_URL": "smtp://u:b@host"}
    assert (carried.settings["app_port"], carried.settings["session_profile"]) == (8082, "sticky")


def test_configuration_files_keep_their_order_and_key_files_come_along(carry):
    files = {
        f"{HOME}/application.yml": "spring.profiles.active: live\nserver.servlet.session.timeout: "
        "1m",
        f"{HOME}/config/application-live.properties": "server.servlet.context-path=/shop",
        "/etc/shop/more.yml": "server.servlet.session.timeout: 2h\nshop.store: file:keys/shop.p12",
        f"{HOME}/keys/shop.p12": "a key",
    }
    carried = carry(
        java("-jar shop.jar --spring.config.additional-location=optional:file:/etc/shop/more.yml"),
        files,
    )
    assert set(carried.files) == {"application.yml", "application-live.properties", "shop.p12"}
    assert (carried.settings["spring_profiles"], carried.settings["session_timeout"]) == (
        "live",
        "2h",
    )
    assert carried.properties == {
        "server.servlet.context-path": "/shop",
        "shop.store": "file:/etc/shop-site/files/shop.p12",
    }


def test_redis_is_used_as_it_is(carry):
    variables = ("SPRING_DATA_REDIS_URL=redis://shop:p%40ss@10.0.0.9:6380",)
    carried = carry(java(environment=variables), libraries=REDIS_SESSIONS)
    expected = {
        "session_profile": "clustered",
        "redis_address": "10.0.0.9",
        "redis_port": 6380,
        "redis_user": "shop",
    }
    assert expected.items() <= carried.settings.items()
    assert carried.variables == {carried.settings["redis_password_from"]: "p@ss"}


def test_other_redis_database_is_listed(carry):
    carried = carry(java("-jar shop.jar --spring.data.redis.database=3"), libraries=REDIS_SESSIONS)
    assert "another Redis database than 0" in carried.to_do[0]


def test_data_folders_are_shared_and_others_listed(carry):
    files = dict.fromkeys(
        (f"{HOME}/data/shop.mv.db", f"{HOME}/uploads/a", f"{HOME}/old/a", "/srv/pictures/a"), ""
    )
    writes = (f"{HOME}/data/shop.mv.db", f"{HOME}/nohup.out")
    process = java(
        environment=("PICTURES=/srv/pictures",),
        writes=writes,
        subfolders=("data", "uploads", "old"),
        unit_options=("User", "ExecStartPre"),
    )
    carried = carry(process, files)
    assert carried.settings["adopt_folders"] == {
        f"{HOME}/data": "data",
        f"{HOME}/uploads": "uploads",
        "/srv/pictures": "",
    }
    assert carried.settings["restarts"] == "in_place"
    assert f"Not shared with the new app: old in {HOME}" in str(carried.notes)
    assert "Not carried over from shop.service: ExecStartPre." in str(carried.notes)


def test_database_in_the_working_directory_is_never_left_behind(carry):
    files = {f"{HOME}/shop.mv.db": "", "/home/ubuntu/shop.mv.db": ""}
    assert carry(java(writes=(f"{HOME}/shop.mv.db",)), files).settings["adopt_folders"] == {
        HOME: "."
    }
    in_home = carry(java(folder="/home/ubuntu", writes=("/home/ubuntu/shop.mv.db",)), files)
    assert "keeps data in /home/ubuntu, which the kit can't share" in in_home.to_do[0]


def test_nginx_file_keeps_all_but_the_apps_upstream():
    nginx = {
        "/etc/nginx/conf.d/pool.conf": "upstream pool "
        "{ ip_hash; server 10.0.0.2:8080; server localhost:8080; }",
        SITE: """server { server_name shop.example;  # ours
            location /api/ { include snippets/app.conf; }
            location /blog/ { include proxy_params; proxy_pass http://127.0.0.1:2368; } }""",
        "/etc/nginx/snippets/app.conf": "proxy_read_timeout 5m; proxy_pass http://pool/;",
        "/etc/nginx/sites-enabled/redirect": "server { server_name shop.example; return 301 /; }",
        "/etc/nginx/sites-enabled/other": "server { server_name other.example; }",
    }
    hosts = Host(java(), nginx=nginx), Host(java(), nginx={}, name="second", address="10.0.0.2")
    text = own_file(*hosts)
    for kept in ("# ours", "5m; proxy_pass http://new/;", "proxy_params;", ":2368", "return 301"):
        assert kept in text
    assert "upstream" not in text and "other.example" not in text
    assert [e.endpoint for e in find_site(hosts, ()).instances] == [
        "10.0.0.2:8080",
        "127.0.0.1:8080",
    ]
    with pytest.raises(RefusedError, match=r"also sends visitors to 10\.0\.0\.2:8080"):
        own_file(hosts[0])


def test_one_of_two_apps_is_chosen_by_its_name():
    wiki = "server { server_name wiki.example; location / { proxy_pass http://127.0.0.1:9000; } }"
    host = Host(java(), java("-jar wiki.jar", 9000), nginx={**NGINX, f"{SITE}2": wiki})
    with pytest.raises(RefusedError, match="Choose one with --domain"):
        own_file(host)
    assert "shop.example" not in own_file(host, domains=["wiki.example"])


@pytest.mark.parametrize(
    ("host", "error"),
    [
        (Host(), "No Java app that was set up by hand runs on vm"),
        (Host(java(port=9000)), "no nginx on vm has a proxy_pass to it"),
        (
            Host(java(port=0, is_in_container=True)),
            "runs in a container.*stop the old app yourself",
        ),
        (Host(java("-cp . Main")), "was not started with `java -jar`"),
        (Host(java(parent="supervisord")), "kept running by supervisord"),
        (
            Host(java(), nginx={"/etc/nginx/nginx.conf": NGINX[SITE]}),
            "Move its server and upstream",
        ),
    ],
)
def test_site_that_cannot_be_adopted_gets_advice(host, error):
    with pytest.raises(RefusedError, match=error):
        own_file(host)
