"""`session-cluster init`: its questions, and the files that it writes."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from roles.app.artifact import read_artifact
from roles.app.jobs import Job
from session_cluster.command import cli
from session_cluster.commands.init import answers, database, writing
from session_cluster.commands.init.app import suggested_name
from session_cluster.verify.target import open_target
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import ARTIFACT

HOSTS = {"lb": "www1=192.0.2.1", "app": "192.0.2.11 192.0.2.12", "redis": "192.0.2.21"}
APP = {"jar": "target/shop-1.2.jar", "ssh_user": "deploy"}
LIBRARIES = ("spring-boot-4.1.0", "spring-boot-actuator-4.1.0", "spring-session-data-redis-4.1.0")


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the folder of an app that was just built; no test connects to its hosts."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(writing, "check_hosts", lambda *arguments, **options: [])
    (tmp_path / "target").mkdir()
    build(tmp_path, *LIBRARIES)
    return tmp_path


def build(folder: Path, *libraries: str, **files: str) -> None:
    read_artifact.cache_clear()
    write_app(folder / APP["jar"], *libraries, **files)


def init(given: Mapping[str, str], typed: str | None = None) -> Result:
    options = [f"--{name.replace('_', '-')}={value}" for name, value in given.items()]
    return CliRunner().invoke(cli, ["init", *options], input=typed)


@pytest.mark.thorough
def test_site_without_questions_can_be_deployed(folder: Path) -> None:
    login = {"login": "smoke", "password_from": "SMOKE_PASSWORD", "shows": "Log out"}
    result = init({**APP, **HOSTS, **login, "domain": "shop.example", "tls": "off"})
    assert result.exit_code == 1, result.output
    assert "Put the test user's password into the variable SMOKE_PASSWORD." in result.output
    assert result.output.endswith("Then deploy: session-cluster deploy production.py\n")
    with open_target(str(folder / "production.py")) as target:
        cluster = target.cluster
    assert [member.name for member in cluster.members] == [
        *("www1", "192.0.2.11", "192.0.2.12", "192.0.2.21")
    ]
    settings = cluster.settings
    assert (settings.app_name, settings.server_names) == ("shop", ["shop.example"])
    assert settings.jar == folder / APP["jar"]
    assert [(step.request, step.finds_login) for step in settings.journey] == [
        ("GET /", True),
        ("GET /", False),
    ]
    written = (folder / "group_data/production.py").read_text()
    assert "SMOKE_PASSWORD" in written and 'session_profile = "clustered"' in written
    assert 'session_profile is "clustered"' in result.output


def test_questions_are_repeated_until_the_answer_is_valid(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(answers, "can_ask", lambda: True)
    hosts = ["", "", "127.0.0.1", "192.0.2.1", "192.0.2.11", ""]
    typed = ["", "nginx", "shop", "", *hosts, "deploy", "", ""]
    result = init({}, "\n".join([*typed, ""]))
    assert result.exit_code == 0, result.output
    assert "[target/shop-1.2.jar]" in result.output
    assert "The name can't be 'nginx'" in result.output
    assert "The group lb needs at least one host." in result.output
    assert "is 127.0.0.1, a loopback address" in result.output
    assert 'session_profile is "sticky"' in result.output
    assert 'session_profile = "sticky"' in (folder / "group_data/production.py").read_text()


@pytest.mark.thorough
def test_app_with_only_a_login_needs_no_change(folder, monkeypatch):
    monkeypatch.setenv("TEST_PASSWORD", "sesame")
    build(folder, "spring-boot-2.7.18")
    result = init(
        {
            "host": "ubuntu@192.0.2.1",
            "login": "smoke",
            "page": "/account",
            "inventory": "my shop/live.py",
        }
    )
    assert result.exit_code == 0 and result.output.endswith("deploy 'my shop/live.py'\n")
    with open_target(str(folder / "my shop/live.py")) as target:
        settings, (login,) = target.cluster.settings, target.logins.values()
    assert (settings.session_profile, settings.readiness_path) == ("sticky", "")
    assert login.user == "ubuntu" and settings.journey[-1].path == "/account"


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("library", "public"), [("jhipster-framework-8.11.0", ["info"]), ("a", [])]
)
def test_front_end_of_jhipster_gets_its_endpoint(folder, library, public):
    build(folder, *LIBRARIES, library)
    assert init({**APP, **HOSTS}).exit_code == 0
    with open_target(str(folder / "production.py")) as target:
        assert target.cluster.settings.public_endpoints == public


def settings_text(folder: Path) -> str:
    return (folder / "group_data/production.py").read_text()


NO_OTHER_QUESTION = {**APP, **HOSTS, "name": "shop", "domain": "", "ssh_key": "", "login": ""}
PROFILE_FILES = {
    "application-dev": "server.servlet.context-path=/trial",
    "application-prod": "server.servlet.context-path=/shop",
}


def test_context_path_of_the_profile_is_used_but_not_copied(folder: Path) -> None:
    build(folder, *LIBRARIES, application="spring.profiles.active=prod", **PROFILE_FILES)
    init({**APP, **HOSTS, "login": "smoke"})
    with open_target(str(folder / "production.py")) as target:
        settings = target.cluster.settings
    assert settings.active_profiles == "prod"
    assert settings.spring_properties == {}
    assert settings.journey[-1].path == "/shop/"


@pytest.mark.parametrize(
    ("line", "is_open"),
    [
        ("active=dev", True),
        ("active=prod,dev", True),
        ("active=@activatedProperties@", True),
        ("active=${PROFILE:dev}", True),
        ("default=dev", True),
        ("active=${SPRING_PROFILES_ACTIVE:prod}", False),
    ],
)
def test_developers_profile_is_not_copied_without_a_terminal(folder, line, is_open):
    build(folder, *LIBRARIES, application=f"spring.profiles.{line}", **PROFILE_FILES)
    result = init({**APP, **HOSTS})
    assert (result.exit_code, 'spring_profiles = "prod"' in result.output) == (is_open, is_open)
    assert "spring_profiles" not in settings_text(folder) and "/trial" not in settings_text(folder)


@pytest.mark.parametrize(
    ("line", "files", "typed", "chosen"),
    [
        ("active=dev", PROFILE_FILES, "\n", "prod"),
        ("default=dev", PROFILE_FILES, "\n", "prod"),
        ("active=dev", PROFILE_FILES, "dev\n", "dev"),
        ("active=dev", {}, "\n@x@\nlive\n", "live"),
    ],
)
def test_profile_is_asked_for_and_enter_never_chooses_the_developers(
    folder, monkeypatch, line, files, typed, chosen
):
    monkeypatch.setattr(answers, "can_ask", lambda: True)
    build(folder, *LIBRARIES, application=f"spring.profiles.{line}", **files)
    result = init(NO_OTHER_QUESTION, typed)
    assert result.exit_code == 0, result.output
    assert f'spring_profiles = "{chosen}"' in settings_text(folder)


@pytest.mark.thorough
def test_open_questions_about_the_jar_are_left_to_the_user(folder: Path) -> None:
    build(folder, *LIBRARIES, application="management.server.port=${PORT:9090}\n")
    result = init({**APP, **HOSTS})
    assert "set readiness_port" in result.output
    assert (folder / "production.py").exists()


@pytest.mark.parametrize(
    ("build_file", "line"),
    [
        ("pom.xml", "<artifactId>spring-boot-starter-session-data-redis</artifactId>"),
        (
            "build.gradle",
            'implementation("org.springframework.boot:spring-boot-starter-session-data-redis")',
        ),
    ],
)
@pytest.mark.thorough
def test_missing_libraries_are_shown_as_lines_for_the_build(
    folder: Path, build_file: str, line: str
) -> None:
    build(folder, "spring-boot-4.1.0")
    (folder / build_file).touch()
    result = init({**APP, **HOSTS})
    assert f"Add to {folder / build_file}, and build the app again:" in result.output
    assert line in result.output and "spring-boot-starter-actuator" not in result.output
    assert result.output.endswith("Then deploy: session-cluster deploy production.py\n")


def test_project_without_an_executable_jar_is_refused(folder: Path) -> None:
    (folder / "unbuilt").mkdir()
    result = init({**APP, **HOSTS, "jar": "unbuilt"})
    assert result.exit_code == 1 and "unbuilt has no executable JAR or WAR" in result.output


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"jar": "no.jar"}, "there is no such file"),
        ({"app": ""}, "The group app needs at least one host."),
        ({"app": "nowhere.invalid"}, "nowhere.invalid has no address"),
        ({"app": "a=192.0.2.1"}, "www1 and a have the same address"),
        ({"name": "redis"}, "The name can't be 'redis'"),
        ({"login": "smoke", "password_from": "se cret"}, "belongs into that variable"),
        ({"domain": "http://shop.example"}, "is no host name: write it as in shop.example."),
        ({"app": "a=192.0.2.2,a=192.0.2.3"}, "Two hosts of the group app have the same name."),
        ({"app": "a=192.0.2.2,b=192.0.2.2"}, "Two hosts of the group app have the same address."),
        ({"ssh_key": "no-key"}, "no-key is not a file."),
        ({"app": "www1=192.0.2.2"}, "www1 has two addresses"),
        ({"inventory": "production"}, "production can't be the inventory"),
        ({"inventory": "app.py"}, "app.py can't be the inventory"),
    ],
)
def test_wrong_option_is_refused_and_nothing_is_written(
    folder: Path, given: dict[str, str], message: str
) -> None:
    result = init({**APP, **HOSTS, **given})
    assert result.exit_code == 1 and message in result.output
    assert not (folder / "production.py").exists()


def test_missing_option_is_named_if_there_is_no_terminal(folder: Path) -> None:
    result = init(APP)
    assert result.exit_code == 1
    assert "--host is missing, and there is no terminal to ask" in result.output


@pytest.mark.parametrize("file", ["production.py", "group_data/production.py"])
def test_existing_files_are_never_overwritten(folder: Path, file: str) -> None:
    (folder / file).parent.mkdir(exist_ok=True)
    (folder / file).write_text("mine")
    result = init({**APP, **HOSTS})
    assert result.exit_code == 1 and f"{file} exists and stays as it is" in result.output
    assert (folder / file).read_text() == "mine"
    assert init({**APP, **HOSTS, "inventory": "staging.py"}).exit_code == 0


@pytest.mark.parametrize(
    ("file", "name"),
    [
        ("spring-petclinic-4.0.0-SNAPSHOT.jar", "spring-petclinic"),
        ("My_Shop.war", "my-shop"),
        ("1.jar", "site"),
    ],
)
def test_name_is_suggested_from_the_file(file: str, name: str) -> None:
    assert suggested_name(replace(ARTIFACT, path=Path(file))) == name


LIVE, SCRATCH = "jdbc:postgresql://192.0.2.30/shop", "jdbc:postgresql://localhost/scratch"


@pytest.mark.thorough
def test_app_with_a_driver_is_asked_for_both_databases(folder, monkeypatch):
    monkeypatch.setattr(answers, "can_ask", lambda: True)
    build(folder, *LIBRARIES, "postgresql-42.7")
    site = ["192.0.2.30", f"{LIVE}?password=a", LIVE, "shop", "DB_PASSWORD"]
    given = {**APP, **HOSTS, "name": "shop", "domain": "", "ssh_key": "", "login": ""}
    result = init(given, "\n".join([*site, "jdbc:postgresql:shop", SCRATCH, "me", "", ""]))
    for text in ("no JDBC URL", "contains a password", "another one than", "variable DB_PASSWORD"):
        assert text in result.output
    with open_target(str(folder / "production.py")) as target:
        settings = target.cluster.settings
    assert settings.app_secrets == ["DB_PASSWORD"]
    assert list(settings.app_environment.values()) == [LIVE, "shop", "${DB_PASSWORD}"]
    assert (settings.scratch_database_url, settings.scratch_database_user) == (SCRATCH, "me")


@pytest.mark.parametrize(
    ("packaged", "warning"),
    [
        ("", "no database is configured"),
        (f"spring.datasource.url={LIVE}\nspring.jpa.hibernate.ddl-auto=create", "drops the app's"),
    ],
)
def test_script_without_database_options_only_gets_warnings(folder, packaged, warning):
    build(folder, *LIBRARIES, "postgresql-42.7", application=packaged)
    result = init({**APP, **HOSTS})
    assert result.exit_code == 0 and warning in result.output
    assert "database" not in (folder / "group_data/production.py").read_text()


def test_jobs_are_named(folder, monkeypatch):
    monkeypatch.setattr(database, "unlocked_jobs", lambda *_: [Job("a.B.send", "every 1 h")])
    result = init({**APP, **HOSTS})
    assert result.exit_code == 0 and "ShedLock" in result.output
    assert "a.B.send (every 1 h) has no lock: it runs on each of the 2 servers" in result.output


@pytest.mark.parametrize(
    ("domain", "typed", "tls"),
    [
        ("shop.example.org", "\n", "acme"),
        ("shop.example.org", "off\n", "off"),
        ("shop.local", "\nself_signed\n", "self_signed"),
    ],
)
def test_enter_never_chooses_plain_http_for_a_domain(folder, monkeypatch, domain, typed, tls):
    monkeypatch.setattr(answers, "can_ask", lambda: True)
    result = init({**NO_OTHER_QUESTION, "domain": domain}, typed)
    assert result.exit_code == 0, result.output
    assert (f'tls = "{tls}"' in settings_text(folder)) == (tls != "off")
    assert ("The site will use plain HTTP" in result.output) == (tls == "off")


@pytest.mark.parametrize("domain", ["shop.example.org", "shop.local"])
def test_domain_needs_a_decision_about_https_without_a_terminal(folder, domain):
    result = init({**APP, **HOSTS, "domain": domain})
    assert result.exit_code == 1 and "--tls is missing" in result.output
    assert not (folder / "production.py").exists()


@pytest.mark.thorough
def test_only_values_that_the_kit_controls_become_settings(folder):
    own = {
        "server.servlet.session.cookie.same-site": "strict",
        "spring.servlet.multipart.max-request-size": "100MB",
        "server.forward-headers-strategy": "framework",
        "server.servlet.session.timeout": "8h",
        "server.port": "${PORT:9000}",
    }
    lines = [f"{name}={value}" for name, value in own.items()]
    build(folder, *LIBRARIES, application="\n".join(lines))
    assert init({**APP, **HOSTS}).exit_code == 0
    with open_target(str(folder / "production.py")) as target:
        settings = target.cluster.settings
    assert (settings.session_timeout, settings.upload_limit_mb) == (None, None)
    assert (settings.app_port, settings.spring_properties) == (9000, {})


def test_staging_site_must_name_its_own_servers(folder):
    build(
        folder, *LIBRARIES, application=f"spring.datasource.url={LIVE}\nspring.mail.host=a.example"
    )
    result = init({**APP, **HOSTS, "inventory": "staging.py", "database": SCRATCH})
    assert result.exit_code == 1 and "the mail server of spring.mail.host" in result.output
    assert "spring.datasource.url" not in result.output
    assert "a.example" not in (folder / "group_data/staging.py").read_text()
