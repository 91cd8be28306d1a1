"""The settings and files that `init --adopt` writes, given Spring's answer."""

from base64 import b64encode
from zipfile import ZipFile

import pytest

from roles.app.artifact import read_artifact
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from session_cluster.commands.init.other_sites import free_ports
from session_cluster.features.adoption.old_site.converted_settings import (
    ASKED_PROPERTIES,
    carry_over,
)
from session_cluster.features.adoption.old_site.site_choice import find_site
from session_cluster.features.adoption.old_site.spring_query import answer_in
from session_cluster.features.adoption.old_site.survey import Process, Survey
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

HOME, SITE = "/home/ubuntu/shop", "/etc/nginx/sites-enabled/shop"
NGINX = {
    SITE: "server { server_name shop.example; location / { proxy_pass http://localhost:8080; } }"
}
AS_BEFORE = {"server.forward-headers-strategy": "none"}
REDIS_SESSIONS = "org.springframework.session.data.redis.RedisSessionRepository"


class Host:
    def __init__(self, *processes, nginx=NGINX, files=None, name="vm", address="10.0.0.1"):
        printed = "".join(f"# configuration file {file}:\n{text}\n" for file, text in nginx.items())
        self.name, self.files = name, files or {}
        self.survey = Survey(
            user="root", addresses=(address,), ports=(8080,), nginx=printed, processes=processes
        )

    def read(self, path):
        return self.files[path].encode()

    def address_of(self, name):
        return name.replace("localhost", "127.0.0.1")


def java(command="-jar shop.jar", port=8080, **more):
    usual = {"folder": HOME, "user": "ubuntu", "ports": (port,), "unit": "shop.service"}
    usual["home"] = "/home/ubuntu"
    return Process(id=str(port), command=("java", *command.split()), **usual | more)


@pytest.fixture
def carry(tmp_path):
    def carried(process, properties=None, sessions="memory", packaged="", boot="3.5.0"):
        """Spring answers with `properties`, or not at all if `sessions` is empty."""
        instance = find_site([Host(process)], ()).instances[0]
        jar = write_app(tmp_path / "shop.jar", f"spring-boot-{boot}.jar")
        with ZipFile(jar, "a") as archive:
            archive.writestr("BOOT-INF/classes/application.properties", packaged)
        lines = [
            f"property {name} {b64encode(value.encode()).decode()}"
            for name in ASKED_PROPERTIES
            if (value := (properties or {}).get(name.removesuffix("[]")))
        ]
        lines.append(f"sessions {sessions}" if sessions else "failure java.net.ConnectException")
        answer, settings = answer_in(lines, process), cluster(app_name="shop-site").settings
        ports = free_ports([8080, 18081], 8080)
        return carry_over(instance, answer, read_artifact(jar), settings, ports)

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


def test_values_from_files_are_left_to_spring_unless_the_kit_would_replace_them(carry):
    properties = {
        "spring.profiles.active": "live,eu",
        "management.server.port": "9090",
        "server.servlet.session.timeout": "4h",
        "server.servlet.context-path": "/shop",
        "server.forward-headers-strategy": "framework",
        "spring.jpa.hibernate.ddl-auto": "update",
    }
    carried = carry(java(), properties, packaged="server.servlet.session.timeout=5m")
    assert carried.settings["spring_profiles"] == "live,eu"
    assert "session_timeout" not in carried.settings
    assert carried.properties == {"management.server.port": "8083"}
    assert not carried.files and not carried.variables and not carried.to_do


@pytest.mark.parametrize(
    ("sessions", "timeout"), [("memory", "2h"), (REDIS_SESSIONS, "365d")], ids=["memory", "redis"]
)
def test_timeout_of_a_launch_option_becomes_the_setting(carry, sessions, timeout):
    properties = {"server.servlet.session.timeout": "7200", "spring.session.timeout": "-1"}
    process = java("-jar shop.jar --server.servlet.session.timeout=7200")
    assert carry(process, properties, sessions).settings["session_timeout"] == timeout


@pytest.mark.parametrize("name", ["location", "additional-location"])
@pytest.mark.parametrize(
    ("command", "variable"),
    [
        ("-jar shop.jar --spring.config.{}=classpath:/live.yml", "SPRING_CONFIG_{}=overridden"),
        ("-Dspring.config.{}=classpath:/live.yml -jar shop.jar", ""),
        ("-jar shop.jar", "SPRING_CONFIG_{}=classpath:/live.yml"),
    ],
)
def test_locations_reach_the_new_jvm_before_it_reads_a_file(carry, name, command, variable):
    variables = (variable.format(name.upper().replace("-", "")),)
    carried = carry(java(command.format(name), environment=variables))
    assert carried.settings["app_java_opts"] == f"-Dspring.config.{name}=classpath:/live.yml"
    assert carried.properties == AS_BEFORE and not carried.variables


def test_arguments_still_override_an_import(carry):
    excluded = f"--spring.autoconfigure.exclude=a.B,{REDIS_AUTO_CONFIGURATIONS[0]}"
    carried = carry(java(f"-jar shop.jar --spring.config.import=a.yml --shop.mode=b {excluded}"))
    assert carried.settings["app_java_opts"] == (
        "-Dspring.config.import=a.yml -Dshop.mode=b -Dspring.autoconfigure.exclude=a.B"
    )


@pytest.mark.parametrize(
    ("options", "real", "copied"),
    [
        ("", "validate", "validate"),
        ("", "create-drop", None),
        # A deploy leaves these to the guard in the JVM.
        ("--spring.config.name=live", "validate", None),
        ("--spring.config.additional-location=/etc/shop.yml", "validate", None),
    ],
)
def test_deploy_refuses_no_drop_that_the_app_turns_off(carry, options, real, copied):
    name = "spring.jpa.hibernate.ddl-auto"
    packaged = f"{name}=create\nspring.datasource.url=jdbc:postgresql://localhost/shop"
    carried = carry(java(f"-jar shop.jar {options}"), {name: real}, packaged=packaged)
    assert carried.properties.get(name) == copied


def test_nothing_is_guessed_if_spring_does_not_answer(carry):
    carried = carry(java(), sessions="", packaged="spring.profiles.active=dev")
    assert "spring_profiles" not in carried.settings and not carried.properties
    assert "ConnectException" in carried.to_do[0] and "session_namespace" in carried.to_do[0]


@pytest.mark.parametrize(
    ("imports", "is_named"),
    [("a.yml,optional:configserver:http://localhost", True), ("optional:file:a.yml", False)],
)
def test_import_that_needs_the_network_is_named(carry, imports, is_named):
    carried = carry(java(), {"spring.config.import": imports})
    assert ("configserver" in str(carried.to_do)) == is_named
    assert carried.properties == ({} if is_named else AS_BEFORE)


def test_options_count_wherever_java_takes_them_from(carry):
    variables = ("JAVA_TOOL_OPTIONS=-Dserver.port=8080 -Xss1m", "JDK_JAVA_OPTIONS=-Dshop.name=a")
    command = "-jar -Dspring.profiles.active=live @options shop.jar --shop.name=b --shop.name=c"
    carried = carry(java(command, environment=variables, option_files=(("options", "-Xmx1g"),)))
    assert carried.settings["app_java_opts"] == "-Xss1m -Xmx1g"
    assert carried.properties["shop.name"] == "b,c" and not carried.variables


@pytest.mark.parametrize(("boot", "namespace"), [("3.5.0", "three"), ("4.1.0", "four")])
def test_redis_is_used_as_it_is(carry, boot, namespace):
    url = "redis://shop:p%40ss@10.0.0.9:6380"
    properties = {
        "spring.data.redis.url": url,
        "spring.session.redis.namespace": "three",
        "spring.session.data.redis.namespace": "four",
    }
    process = java(environment=(f"SPRING_DATA_REDIS_URL={url}",))
    carried = carry(process, properties, REDIS_SESSIONS, boot=boot)
    expected = {
        "session_profile": "clustered",
        "redis_address": "10.0.0.9",
        "redis_port": 6380,
        "redis_user": "shop",
        "session_namespace": namespace,
    }
    assert expected.items() <= carried.settings.items()
    assert carried.variables == {carried.settings["redis_password_from"]: "p@ss"}


@pytest.mark.parametrize(("name", "value"), [("database", "3"), ("url", "redis://localhost/3")])
def test_other_redis_database_is_listed(carry, name, value):
    carried = carry(java(), {f"spring.data.redis.{name}": value}, REDIS_SESSIONS)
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
