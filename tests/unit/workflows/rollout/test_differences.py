"""`--diff`: the changes in the kit's own files on each host, without secrets."""

import logging
import re
import subprocess
from base64 import b64encode
from collections.abc import Iterable
from pathlib import Path

import pytest

from roles.agent.queries.check_redis import RedisCheck
from roles.app import steps as app
from roles.engine.steps.held_locks import render_audit_logrotate
from roles.lb import steps as lb
from roles.lb.upstream import ProxiedApp
from session_cluster.commands.deploy.differences import show_differences
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.lb import backends
from tests.unit.doubles.replies import printed
from tests.unit.doubles.shell_scripts import text_of_script

SECRET = "5ecret-of-somebody"
PASSWORD = "5e55ion"
SUM = "0123456789abcdef" * 4
STYLE = re.compile(r"\x1b\[[0-9;]*m")
NGINX_CONF = "user www-data;\nevents {\n\tworker_connections 768;\n}\n"


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    hosts = AnsweringHosts(monkeypatch)
    hosts.answers["check_redis"] = printed(
        RedisCheck(True, f"user site on #{SUM} resetkeys ~site:*\n")
    )
    return hosts


def diff_run(hosts: AnsweringHosts, folder: Path, **data: object) -> Run:
    properties = {"site.password": SECRET}
    jar = str(write_jar(folder / "site.jar"))
    run = hosts.run("deploy", app_jar=jar, spring_properties=properties, **data)
    run.inventory.state.config.DIFF = True
    return run


def routing(run: Run) -> lb.Routing:
    return lb.Routing(run.cluster.lb, backends(profile="sticky"), ProxiedApp())


def printed_diff(run: Run, caplog: pytest.LogCaptureFixture) -> str:
    caplog.clear()
    with caplog.at_level(logging.INFO, "pyinfra"):
        show_differences(run, routing(run))
    return STYLE.sub("", "\n".join(record.getMessage() for record in caplog.records))


def script_output(files: Iterable[tuple[str, str]]) -> list[str]:
    return [f"{path} {b64encode(text.encode()).decode()}" for path, text in files]


def test_files_are_not_read_without_diff(
    hosts: AnsweringHosts, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    run = diff_run(hosts, tmp_path)
    run.inventory.state.config.DIFF = False
    assert printed_diff(run, caplog) == ""
    assert "files" not in hosts.given


def test_first_deploy_shows_every_file_as_new_without_secrets(
    hosts: AnsweringHosts, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    diff = printed_diff(diff_run(hosts, tmp_path), caplog)
    for name in (
        *(
            "image-studio-upstream.conf",
            "sites-available/image-studio",
            "502.html",
            "image-studio@blue.service",
        ),
        *(
            "image-studio.env",
            "application.yml",
            "redis/session-cluster.conf",
            "users.acl",
            "logrotate.d",
        ),
    ):
        assert re.search(rf"Will create /\S*{re.escape(name)}", diff), name
    assert "+ SPRING_DATA_REDIS_PASSWORD=********" in diff
    for secret in (SECRET, PASSWORD, SUM):
        assert secret not in diff


def test_diff_shows_only_files_that_change(
    hosts: AnsweringHosts, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    run = diff_run(hosts, tmp_path, session_profile="sticky", firewall="off")
    balancer, server = run.cluster.lb[0], run.cluster.app[0]
    files = [
        *lb.installed_files(run, balancer, routing(run)),
        *app.installed_files(run, server, run.decision.revision_files(server), set()),
    ]
    texts = {file.path: file.text for file in files}
    texts[run.paths.rotation_file] = render_audit_logrotate(run.paths)
    hosts.answers["files"] = script_output(texts.items())
    diff = printed_diff(run, caplog)
    # All hosts return the first server's files here, but each environment has its own address.
    assert set(re.findall(r"Will \w+ (\S+)", diff)) == {run.paths.environment_file}

    texts[run.paths.upstream_file] = texts[run.paths.upstream_file].replace("ip_hash", "random")
    texts[run.paths.properties_file] = texts[run.paths.properties_file].replace(SECRET, "0ther")
    hosts.answers["files"] = script_output(texts.items())
    diff = printed_diff(run, caplog)
    assert f"Will modify {run.paths.upstream_file}" in diff
    assert "-     random;" in diff and "+     ip_hash;" in diff
    assert '+ "site.password": ******** (changed)' in diff
    assert SECRET not in diff and "0ther" not in diff


def test_files_script_returns_exact_files_and_a_tuned_nginx_conf(
    tmp_path: Path,
) -> None:
    conf, file = tmp_path / "nginx.conf", tmp_path / "file"
    conf.write_text(NGINX_CONF)
    file.write_text("two\nlines, ü and \\ and no end")
    variables = {
        "paths": f"{file}\n{tmp_path}/nowhere",
        "nginx_conf": str(conf),
        "connections": "4096",
        "open_files": "9000",
    }
    result = subprocess.run(
        ["sh", "-s"],
        input=text_of_script("files", variables),
        capture_output=True,
        text=True,
        check=True,
        timeout=30,
    )
    unchanged, tuned = result.stdout.splitlines()
    assert [unchanged] == script_output([(str(file), file.read_text())])
    expected = NGINX_CONF.replace("768", "4096").replace(
        "events", "worker_rlimit_nofile 9000;\nevents"
    )
    assert [tuned] == script_output([("sized", expected)])
    assert conf.read_text() == NGINX_CONF


def test_no_secret_of_the_own_nginx_file_or_the_jvms_options_is_shown(hosts, tmp_path, caplog):
    text = """# The token is SECRET
map $http_x_key $is_known { SECRET 1; root SECRET; }
server {
    listen 80;
    location / { proxy_set_header X-Key SECRET; proxy_pass http://shop; }
    location /hook/SECRET {
        if ($arg_key != 'SECRET') { return 403; }
        proxy_set_header Authorization "Bearer;
            SECRET";
        proxy_pass http://127.0.0.1:9200/?key=SECRET;
    }
}
"""
    (tmp_path / "site.conf").write_text(text.replace("SECRET", SECRET))
    own = {"nginx_site": tmp_path / "site.conf", "app_java_opts": f"-Dpay.key={SECRET}"}
    run = diff_run(hosts, tmp_path, app_name="shop", **own)
    hosts.answers["files"] = script_output(
        [(run.paths.own_site_file, text.replace("SECRET", "f0rmer"))]
    )
    printed = printed_diff(run, caplog)
    assert SECRET not in printed and "f0rmer" not in printed
    assert "listen 80;" in printed and "proxy_pass ********; (changed)" in printed
