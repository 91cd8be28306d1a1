"""The settings and files that `init --adopt` writes; a folder stands in for the host's disk."""

from pathlib import Path
from zipfile import ZipFile

import pytest

from roles.app.artifact import read_artifact
from session_cluster.commands.init.other_sites import free_ports
from session_cluster.features.adoption.old_site.converted_settings import carry_over
from session_cluster.features.adoption.old_site.site_choice import find_site
from session_cluster.features.adoption.old_site.spring_files import DEFAULT_LOCATIONS
from session_cluster.features.adoption.old_site.survey import Process, Survey
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

HOME, SITE = "/home/ubuntu/shop", "/etc/nginx/sites-enabled/shop"
NGINX = {
    SITE: "server { server_name shop.example; location / { proxy_pass http://localhost:8080; } }"
}
AS_BEFORE = {"server.forward-headers-strategy": "none"}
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
        self.survey = Survey(
            user="root", addresses=(address,), ports=(8080,), nginx=printed, processes=processes
        )

    def read(self, path):
        return self.files[path].encode()

    def read_as(self, process, path):
        return self.read(path)

    def files_of(self, process, folder, least, most):
        below = (file for file in self.files if Path(folder) in Path(file).parents)
        return sorted(f for f in below if least <= len(Path(f).relative_to(folder).parts) <= most)

    def address_of(self, name):
        return name.replace("localhost", "127.0.0.1")


def java(command="-jar shop.jar", port=8080, **more):
    usual = {"folder": HOME, "user": "ubuntu", "ports": (port,), "unit": "shop.service"}
    usual["home"] = "/home/ubuntu"
    return Process(id=str(port), command=("java", *command.split()), **usual | more)


@pytest.fixture
def carry(tmp_path):
    def carried(process, files=None, libraries=(), packaged=""):
        instance = find_site([Host(process, files=files)], ()).instances[0]
        jar = write_app(tmp_path / "shop.jar", *libraries)
        with ZipFile(jar, "a") as archive:
            archive.writestr("BOOT-INF/classes/application.properties", packaged)
        artifact = read_artifact(jar)
        settings = cluster(app_name="shop-site").settings
        return carry_over(instance, artifact, settings, free_ports([8080, 18081], 8080))

    return carried


def test_secrets_leave_the_settings(carry):
    command = "-Xmx256m -Ddb.password=a -jar shop.jar"
    command += " --mail.url=smtp://u:b@host --shop.name=c --server.port=8080"
    carried = carry(
        java(command, environment=("KEY=d", "HOME=/home/ubuntu", "SSH_TTY=1", "SERVER_ADDRESS=0"))
    )
    assert carried.settings["app_java_opts"] == "-Xmx256m @/etc/shop-site/files/jvm.options"
    assert carried.files == {"jvm.options": b'"-Ddb.password=a"\n'}
    assert carried.properties == {**AS_BEFORE, "mail.url": "${ADOPTED_MAIL_URL}", "shop.name": "c"}
    assert carried.variables == {"KEY": "d", "ADOPTED_MAIL_URL": "smtp://u:b@host"}
    assert (carried.settings["app_port"], carried.settings["session_profile"]) == (8082, "sticky")


def test_files_stay_on_the_server_and_are_read_in_springs_order(carry):
    files = {
        f"{HOME}/application.yml": "spring.profiles.active: live\nserver.servlet.session.timeout: "
        "1m\nspring.autoconfigure.exclude: [a.B, c.D]\nshop.password: secret",
        f"{HOME}/config/application-live.properties": "server.servlet.context-path=/shop\n"
        "server.servlet.session.timeout=3m",
        f"{HOME}/config/application.yml": "server.servlet.context-path: /plain",
        f"{HOME}/config/db/application.yml": "spring.flyway: {enabled: false, password: secret}",
        f"{HOME}/application-test.yml": "server.forward-headers-strategy: native",
        "/etc/shop/more.yml": "server.servlet.session.timeout: 2h",
    }
    command = "-jar shop.jar --spring.config.additional-location=optional:file:/etc/shop/more.yml"
    carried = carry(java(command), files)
    assert not carried.files and not carried.variables
    expected = {"spring_profiles": "live", "session_timeout": "2h"}
    assert expected.items() <= carried.settings.items()
    assert carried.properties == {
        **AS_BEFORE,
        "server.servlet.context-path": "/shop",
        "spring.autoconfigure.exclude": "a.B,c.D",
        "spring.flyway.enabled": "false",
    }
    assert carried.settings["app_java_opts"] == (
        f"-Dspring.config.location={DEFAULT_LOCATIONS},optional:file:/etc/shop/more.yml"
    )
    assert "/etc/shop/more.yml on the server" in str(carried.notes)
    assert "application-test.yml" not in str(carried.notes)


IMPORTED = "server.servlet.session.timeout=2h\nserver.forward-headers-strategy=framework"


@pytest.mark.parametrize(
    ("location", "path"),
    [
        ("optional:file:./first.properties,optional:file:./gone.properties", "first.properties"),
        ("first.properties", "config/first.properties"),
        ("../keys/first.properties", "keys/first.properties"),
        ("file:./first.properties", "first-live.properties"),
        ("optional:file:.env[.properties]", ".env"),
        ("file:${user.home}/shop/first.properties", "first.properties"),
        (f"file://{HOME}/more/", "more/application.properties"),
    ],
)
def test_imports_are_followed(carry, location, path):
    importing = f"spring.config.import={location}\nserver.servlet.session.timeout=1m"
    files = {
        # The import of a profile that isn't active must not hide the other one.
        f"{HOME}/config/application-dev.properties": importing,
        f"{HOME}/config/application-live.properties": importing,
        f"{HOME}/{path}": f"{IMPORTED}\nspring.config.import=file:{HOME}/config/",
    }
    carried = carry(java("-jar shop.jar --spring.profiles.active=live"), files)
    assert carried.settings["session_timeout"] == "2h"
    assert carried.properties == {"server.forward-headers-strategy": "framework"}
    assert f"{HOME}/{path}" in str(carried.notes)


def test_jar_imports_its_redis_from_a_tree_and_more_from_elsewhere(carry):
    files = {"/etc/keys/spring.data.redis/password": "secret\n", "/etc/keys/other": "a"}
    packaged = "spring.config.import=configtree:/etc/keys/,optional:configserver:http://localhost"
    carried = carry(java(), files, REDIS_SESSIONS, packaged)
    assert carried.variables == {carried.settings["redis_password_from"]: "secret"}
    assert "imports properties from configserver" in str(carried.notes)


def test_own_location_and_name_replace_the_usual_ones(carry):
    files = {"/etc/shop/shop.properties": IMPORTED, f"{HOME}/shop.yml": "spring.cache.type: none"}
    variables = ("SPRING_CONFIG_LOCATION=/etc/shop/",)
    carried = carry(java("-jar shop.jar --spring.config.name=shop", environment=variables), files)
    assert carried.settings["app_java_opts"] == (
        "-Dspring.config.location=/etc/shop/ -Dspring.config.name=shop"
    )
    assert carried.properties == {"server.forward-headers-strategy": "framework"}
    assert not carried.variables


def test_options_count_wherever_java_takes_them_from(carry):
    variables = ("JAVA_TOOL_OPTIONS=-Dserver.port=8080 -Xss1m", "JDK_JAVA_OPTIONS=-Dshop.name=a")
    command = "-jar -Dspring.profiles.active=live @options shop.jar --shop.name=b --shop.name=c"
    carried = carry(java(command, environment=variables, option_files=(("options", "-Xmx1g"),)))
    expected = {"spring_profiles": "live", "app_java_opts": "-Xss1m -Xmx1g"}
    assert expected.items() <= carried.settings.items()
    assert carried.properties["shop.name"] == "b,c" and not carried.variables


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


def test_app_keeps_its_surroundings(carry):
    process = java(
        environment=("PATH=/home/ubuntu/bin:/usr/bin", "HOME=/srv", "STATE_DIRECTORY=/var/lib/a"),
        java="/home/ubuntu/.sdkman/candidates/java/21/bin/java",
        group="www-data",
        umask="0002",
        writes=(f"{HOME}/data/shop.mv.db", f"{HOME}/nohup.out"),
        unit_options=("User", "UMask", "ExecStartPre", "ProtectSystem"),
    )
    carried = carry(process)
    expected = {
        "app_user": "ubuntu:www-data",
        "app_working_directory": HOME,
        "app_umask": "0002",
        "java_command": process.java,
        "restarts": "in_place",
    }
    assert expected.items() <= carried.settings.items() and not carried.to_do
    assert carried.variables == process.variables
    assert "Not carried over from shop.service: ExecStartPre, ProtectSystem." in str(carried.notes)


@pytest.mark.parametrize(
    ("differences", "unset", "to_do"),
    [
        ({"user": ""}, "app_user", "no lasting account"),
        ({"unit_options": ("DynamicUser=yes",)}, "app_user", "no lasting account"),
        ({"folder": "/tmp/shop"}, "app_working_directory", "can't work in /tmp/shop"),
        ({"folder": "/srv/shop (deleted)"}, "app_working_directory", "can't work in /srv/shop"),
    ],
)
def test_surroundings_that_cannot_be_kept_are_named(carry, differences, unset, to_do):
    carried = carry(java(**differences))
    assert unset not in carried.settings and to_do in carried.to_do[0]
