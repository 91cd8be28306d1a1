"""Launch options select an app's configuration files: for `init --adopt`, and in a slot."""

import subprocess
from os import environ
from shutil import copyfile
from zipfile import ZipFile

import pytest

from lab.topology import PROJECT
from roles.engine.facts import lines_after
from session_cluster.features.adoption.old_site.converted_settings import ASKED_PROPERTIES
from session_cluster.features.adoption.old_site.java_command import argument_file
from session_cluster.features.adoption.old_site.spring_query import (
    answer_in,
    query_arguments,
    query_variables,
)
from session_cluster.features.adoption.old_site.survey import Process
from setup.library import LOADER
from tests.apps.local_app import START_SECONDS
from tests.apps.local_slot import LocalSlot

pytestmark = [pytest.mark.thorough, pytest.mark.parametrize("boot", ["2.7.18", "4.2.1"])]
PASSWORD = 'a, "b" \\ é'
PACKAGED = {
    "application-live.yml": "spring.jpa.hibernate.ddl-auto: create",
    "team/live.yml": "spring.profiles.active: [live, eu]\nspring.config.import: more.yml",
    "team/more.yml": "spring.config.import: file:./redis.yml",
}


def counter(boot):
    return PROJECT / f"tests/apps/counter/target/{boot}/counter.jar"


def test_spring_answers_from_the_files_that_it_reads(tmp_path, boot):
    with ZipFile(copyfile(counter(boot), tmp_path / "old.jar"), "a") as archive:
        for name, text in PACKAGED.items():
            archive.writestr(f"BOOT-INF/classes/{name}", text)
    (tmp_path / "redis.yml").write_text("spring.data.redis: {host: '${HOST}', password: '${key}'}")
    # The query couldn't start with the old JVM's agent.
    options = ("-javaagent:missing.jar", f"-Dkey={PASSWORD}")
    location = "--spring.config.location=classpath:/team/live.yml"
    old = Process(
        command=("java", *options, "-jar", "old.jar", location),
        environment=("HOST=localhost", "LANG=C.UTF-8", f"PATH={environ['PATH']}"),
        folder=str(tmp_path),
    )
    (tmp_path / "arguments").write_text(argument_file(query_arguments(old)), encoding="utf-8")

    output = subprocess.check_output(
        ["java", "@arguments"],
        cwd=tmp_path,
        env={**query_variables(old, ASKED_PROPERTIES), "JDK_JAVA_OPTIONS": LOADER},
        text=True,
        timeout=START_SECONDS,
    )

    answer = answer_in(lines_after("session-cluster-answer ", output.splitlines()), old)
    assert answer.value("spring.profiles.active") == "live,eu"
    assert answer.value("spring.data.redis.host") == "localhost"
    assert answer.value("spring.data.redis.password") == PASSWORD
    assert not answer.value("spring.jpa.hibernate.ddl-auto")
    assert answer.keeps_sessions_in_redis


def test_slot_reads_the_apps_additional_files_and_then_the_kits(tmp_path, boot):
    own = tmp_path / "own.yml"
    own.write_text("server.server-header: ${first} ${second}\nfirst: app\nsecond: app")
    with LocalSlot(tmp_path).running(
        counter(boot),
        app_java_opts=f"-Dspring.config.additional-location={own}",
        spring_properties={"second": "kit"},
    ) as client:
        assert client.get("/").headers["Server"] == "app kit"
