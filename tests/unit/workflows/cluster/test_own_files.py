"""app_files and app_env_file: what the kit reads from them, and what it never shows."""

import os
import shutil

import pytest

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from roles.app.environment import Peers, app_environment
from roles.app.files import render_environment
from roles.app.log import masked
from roles.engine.errors import RefusedError
from roles.engine.installed_files import environment
from session_cluster.commands.check.scratch import safe_settings
from session_cluster.features.adoption.old_site.files import render_env_file
from session_cluster.shared.cluster.secrets import app_secrets, secrets_in_settings
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

KEY = 'first "line"\nSECOND=\nthird\\'


@pytest.fixture
def site(tmp_path):
    def with_files(env="", files=None, **data):
        folder = tmp_path / str(len(list(tmp_path.iterdir())))
        folder.mkdir()
        for name, text in {".env": env, **(files or {})}.items():
            (folder / name).write_bytes(text if isinstance(text, bytes) else text.encode())
        paths = {name: str(folder / name) for name in files or {}}
        jar = write_app(folder / "app.jar", "postgresql-42.jar")
        return cluster(app_jar=str(jar), app_env_file=folder / ".env", app_files=paths, **data)

    return with_files


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_env_file_is_read_as_people_write_it(site, encoding):
    text = "# a note\r\nexport A=1 # why\r\nhttp_proxy = 'a b'\r\n\r\nC=\"x\r\ny\"\r\nD=${A}\r\nE="
    found = app_secrets(site(text.encode(encoding)).settings)
    assert found == {"A": "1", "http_proxy": "a b", "C": "x\ny", "D": "1", "E": ""}


def test_reference_in_env_file_must_be_set_somewhere(site):
    with pytest.raises(RefusedError, match=r"\.env:1 .* refers to \$\{DB\}, which nothing sets"):
        app_secrets(site("URL=${DB}").settings)
    assert app_secrets(site("URL=${DB}", app_environment={"DB": "a"}).settings) == {"URL": "${DB}"}


def test_env_file_that_init_writes_is_read_back(site):
    variables = {"A": KEY, "B": "it's $HOME #1 \\n"}
    assert app_secrets(site(render_env_file(variables)).settings) == variables


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("A=1\n\nB='hunter2", ".env:3 (app_env_file): expected NAME=value"),
        ("a b=hunter2", ".env:1 "),
        ("hunter2", ".env:1 "),
        ("SERVER_PORT=1", "app_env_file has SERVER_PORT, which the kit sets itself"),
        ("server.port=1", "app_env_file has SERVER_PORT, which the kit sets itself"),
        pytest.param("#" * 4_000_000 + "\nA=1", "is larger than 4 MB", id="large"),
        ("TWICE=hunter2", "app_environment and app_env_file both have TWICE"),
    ],
)
def test_mistake_in_env_file_is_named_without_its_value(site, text, error):
    with pytest.raises(RefusedError) as refused:
        site(text, app_environment={"TWICE": "1"})
    assert error in str(refused.value) and "hunter2" not in str(refused.value)


def test_only_a_deploy_needs_the_files():
    settings = cluster(app_files={"key.p12": "private/missing.p12"}).settings
    with pytest.raises(RefusedError, match="p12', but this machine has no such"):
        app_secrets(settings)


def test_no_line_of_a_secret_is_shown_in_a_diff_or_a_log(site):
    found = site(render_env_file({"KEY": KEY}), {"application.yml": "shop.password: hunter2"})
    text = render_environment(
        found.settings, found.app[0], Peers([]), app_secrets(found.settings) | {"Z": "z"}
    )
    shown = "\n".join(line.shown for line in environment(lambda name: name == "Z")(text))
    assert not any(word in shown for word in ("first", "SECOND", "third")) and 'Z="z"' in shown
    assert masked("a SECOND= hunter2", secrets_in_settings(found.settings)) == "a *** ***"


def test_any_change_of_a_file_is_a_new_revision(site):
    sites = [
        site(files={name: text}) for name, text in (("a", "1"), ("a", "2"), ("b", "2"), ("b", "2"))
    ]
    assert len({render_environment(s.settings, s.app[0], Peers([]), {}) for s in sites}) == 3


def test_properties_in_the_files_count_like_the_operators_others(site):
    files = {
        "application-prod.yml": "server.servlet.context-path: /shop\nserver.port: 1",
        "application-dev.yml": "server.servlet.context-path: /dev",
        "application.properties": "spring.servlet.multipart.max-file-size=50MB",
    }
    found = site(files=files, upload_limit_mb=20)
    variables = app_environment(found.settings, found.app[0], Peers([]))
    assert found.settings.actuator.site == "/shop" and variables["SERVER_PORT"] == "8080"
    assert "SPRING_SERVLET_MULTIPART_MAXFILESIZE" not in variables


@pytest.mark.parametrize(
    "given",
    [
        {"env": "SPRING_DATASOURCE_URL=jdbc:postgresql://db/shop"},
        {"files": {"application.yml": "spring.datasource.url: jdbc:postgresql://db/shop"}},
    ],
)
def test_check_stays_away_from_a_database_that_the_files_name(site, given):
    settings = site(**given).settings
    with pytest.raises(RefusedError, match="may be the site's own database"):
        safe_settings(settings, settings, True, False)
    settings = settings.model_copy(update={"scratch_database_url": "jdbc:postgresql://db/scratch"})
    safe = safe_settings(settings, settings, True, False)
    used = Configuration(read_artifact(safe.jar), safe, app_secrets(safe))
    assert used.value("spring.datasource.url") == "jdbc:postgresql://db/scratch"


@pytest.mark.parametrize(
    "given",
    [
        {"files": {"application.yml": "spring.mongodb.uri: mongodb://shop:hunter%32@db/shop"}},
        {"files": {"application.properties": "db.url=jdbc:mysql://db/a?user=b&password=hunter2"}},
        {"files": {"db.xml": "<url>jdbc:oracle:thin:shop/hunter2@db</url>"}},
        {"files": {"pay.json": '{"web":{"id":1,"client_secret":"hunter2"}}'}},
        {"files": {"k.pem": "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----"}},
        {"env": "QUEUE=amqp://shop:hunter2@queue"},
        {"spring_properties": {"mail": {"password": "hunter2", "password-check": "true"}}},
        {"app_environment": {"DB": "jdbc:sqlserver://db;user=a;password=hunter2;encrypt=true"}},
        {"app_java_opts": "-Xss1m -Djavax.net.ssl.keyStorePassword=hunter2"},
    ],
)
def test_log_shows_no_password_wherever_it_is_set(site, given):
    secrets = secrets_in_settings(site(**given).settings)
    assert masked("true: shop with hunter2", secrets) == "true: shop with ***"


def test_log_shows_no_password_of_an_unknown_url():
    log = "redis://:a@b@cache:6379/0 and jdbc:mysql://db:3306/shop?password=c&ssl=true"
    assert (
        masked(log, [])
        == "redis://:***@cache:6379/0 and jdbc:mysql://db:3306/shop?password=***&ssl=true"
    )


@pytest.mark.parametrize("publish", [os.link, os.symlink, shutil.copy])
@pytest.mark.parametrize("setting", ["app_env_file", "app_files", "backup_private_key"])
def test_private_file_among_the_static_ones_is_refused(tmp_path, monkeypatch, publish, setting):
    private, nginx, static = tmp_path / "private", tmp_path / "site.conf", tmp_path / "dist"
    private.write_text("PAY_KEY=hunter2")
    nginx.write_text("server { root $shop_static; location /api { proxy_pass http://shop; } }")
    static.mkdir()
    publish(private, static / "config.txt")
    data = {setting: {"pay": private} if setting == "app_files" else private}
    with pytest.raises(RefusedError, match=f"config.txt, which is the file of {setting}"):
        AnsweringHosts(monkeypatch).run(
            app_name="shop", nginx_site=nginx, static_folder=static, **data
        )


@pytest.mark.parametrize(
    "variables",
    [
        {"SPRING_AUTOCONFIGURE_EXCLUDE": "shop.Own"},
        {"SPRING_APPLICATION_JSON": '{"server.servlet.context-path": "/shop"}'},
        {"SPRING_SERVLET_MULTIPART_MAX_FILE_SIZE": "50MB"},
    ],
)
def test_variable_has_the_same_effect_in_the_env_file_as_in_app_environment(site, variables):
    def lines(**given):
        found = site(session_profile="sticky", **given)
        text = render_environment(
            found.settings, found.app[0], Peers([]), app_secrets(found.settings)
        )
        # Only the variables of the file are noted as secrets.
        return sorted(line for line in text.splitlines() if not line.startswith("# Secret"))

    assert lines(env=render_env_file(variables)) == lines(app_environment=variables)
