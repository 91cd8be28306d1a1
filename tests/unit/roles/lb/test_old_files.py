"""The files of nginx in an adoption: how they are read, changed and restored."""

from base64 import b64decode, b64encode

import pytest

from roles.agent.adoption.nginx_files import NginxPaths, restore_original_files
from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.agent.nginx_marks import rewritten_mark
from roles.agent.queries import nginx_includes
from roles.engine.facts import read_facts
from roles.lb.conflicts import nginx_clashes
from roles.lb.facts import LbFacts
from roles.lb.old_files import keeps_debians_site, rewritten_files
from roles.lb.syntax import files_in
from tests.unit.doubles.lb import lb_settings

MAIN = "/etc/nginx/nginx.conf"
ORIGINAL = "# 쇼핑몰\nevents { }\nhttp {\n  server { listen 80; }\n}\n".encode("euc-kr")


def facts_of(content, **more):
    printed = b64encode(f"# configuration file {MAIN}:\n".encode() + content + b"\n").decode()
    return read_facts(LbFacts, {"nginx_files": [printed], **more})


@pytest.fixture
def adopting(tmp_path):
    (tmp_path / "own.conf").write_text("server { location / { proxy_pass http://image-studio; } }")
    return lb_settings(nginx_site=str(tmp_path / "own.conf"), adopt_nginx=[MAIN])


def test_nginx_conf_loses_its_servers_once_and_keeps_its_encoding(adopting):
    (content,) = rewritten_files(adopting, facts_of(ORIGINAL)).values()
    assert "# 쇼핑몰\nevents { }\n".encode("euc-kr") in content and b"listen" not in content
    assert rewritten_files(adopting, facts_of(content, adoption=["trial 1"])) == {MAIN: content}
    assert rewritten_files(adopting, facts_of(content, adoption=["done"])) == {}
    assert not any(nginx_clashes(adopting, facts_of(content, adoption=["done"])))


def test_load_balancer_without_the_old_site_is_not_edited_but_told_what_to_include(adopting):
    facts = facts_of(b"http { include sites-enabled/*; }")
    assert rewritten_files(adopting, facts) == {} and not keeps_debians_site(adopting, facts)
    (error,) = nginx_clashes(adopting, facts)
    assert "include /etc/nginx/conf.d/image-studio-upstream.con[f];" in error


def test_included_files_are_reported_with_those_that_they_include(tmp_path):
    (tmp_path / "snippets").mkdir()
    texts = {
        "snippets/a.conf": "gzip on; include 'b'; # include c;\ninclude snippets/a.conf;",
        "snippets/.hidden.conf": "",
        "b": "expires 1h;",
        "c": "",
    }
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    said = []
    asked = nginx_includes.Includes(f"{tmp_path}/*/*.conf\n{tmp_path}/missing", f"{tmp_path}/main")
    nginx_includes.main(machine_of(Clock(), Files(), Commands(), said.append), asked)
    found = files_in(b64decode(said[0].split()[1]).decode())
    assert found == {f"{tmp_path}/{name}": f"{texts[name]}\n" for name in ("snippets/a.conf", "b")}


@pytest.mark.thorough
@pytest.mark.parametrize("is_accepted", [True, False])
def test_way_back_restores_nginx_conf_and_keeps_later_edits(host, monkeypatch, is_accepted):
    main, adopted = host.folder / "nginx.conf", host.state / "adopted"
    mark, before = rewritten_mark(str(adopted)), host.files()
    content = b64encode(f"{mark}\nevents {{\n}}\n".encode()).decode()
    variables = {"rewritten_lines": f"{main} {content}\n", "rewritten_mark": mark}
    assert "is still, or again, in use" in host.load("early", **variables).lines[0]
    adopted.mkdir()
    (adopted / "state").write_text("trial 1\n")
    for name in ("first", "second"):
        assert host.load(name, **variables, keeps_debians_site="yes").succeeded
    assert mark in main.read_text() and "worker_connections" in main.read_text()
    assert (host.folder / "sites-enabled/default").exists()
    edited = main.read_text() + "# by hand\n"
    main.write_text(edited)

    # The original includes conf.d, and not sites-enabled.
    upstream, link = host.folder / "conf.d/site-upstream.conf", host.folder / "sites-enabled/site"
    verdict = f"test ! -e {upstream}" if is_accepted else "false"
    (host.folder / "bin/nginx").write_text(f"#!/bin/sh\n{verdict}\n")
    monkeypatch.setenv("PATH", host.environment["PATH"])
    machine, adopting = machine_of(Clock(), Files(), Commands(), print), host.files()
    paths = (adopted, host.state / "edited", host.folder / "sites-enabled/own", link, upstream)
    if is_accepted:
        restore_original_files(machine, NginxPaths(*map(str, paths)), {})
        assert before.items() <= host.files().items() and not link.exists()
        assert edited in [each.read_text() for each in (host.state / "edited").iterdir()]
    else:
        with pytest.raises(FailedError, match="so the kit's configuration remains in place"):
            restore_original_files(machine, NginxPaths(*map(str, paths)), {})
        assert host.files() == adopting
