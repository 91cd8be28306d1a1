"""nginx and the drain follow the values of each release, also in commands without its JAR."""

import re

import pytest

from roles.lb.steps import Routing, installed_files
from session_cluster.rollout.observing import slot_of
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Plan, Step
from session_cluster.rollout.routing import Router, longest_linger
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import KEPT_REVISIONS, defaults
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.lb import backends
from tests.unit.doubles.role import FRESH_HOST

LARGE_FILES = "spring.servlet.multipart.max-file-size=50MB"


def body_limit(run):
    routing = Routing(run.cluster.lb, backends(), Router(run).proxied_app(is_final=True))
    _, site, *_ = installed_files(run, run.cluster.lb[0], routing)
    return re.search(r"client_max_body_size (\w+);", site.text)[1]


@pytest.mark.parametrize(("settings", "limit"), [({}, "52m"), ({"upload_limit_mb": 3}, "5m")])
def test_deploy_gives_nginx_the_jars_upload_limit(hosts, tmp_path, settings, limit):
    jar = write_app(tmp_path / "site.jar", application=LARGE_FILES)
    assert body_limit(hosts.run(app_jar=str(jar), **settings)) == limit


@pytest.mark.parametrize(
    ("stored", "limit"),
    [(["0ld.1 50", "2ew.1 20"], "52m"), (["2ew.1 20"], "22m"), ([], "12m")],
)
def test_rollback_gives_nginx_the_stored_upload_limit(hosts, stored, limit):
    limits = [f"upload_limit_of {each}" for each in stored]
    for server in ("app1", "app2"):
        hosts.all_facts[server] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS, *limits]
    assert body_limit(hosts.run("rollback", app_jar="missing.jar")) == limit


def test_server_reports_its_values_and_a_slot_lingers_for_its_own_timeout(hosts, host, tmp_path):
    properties = f"{LARGE_FILES}\nserver.servlet.session.timeout=8h"
    run = hosts.run(app_jar=str(write_app(tmp_path / "site.jar", application=properties)))
    environment = run.decision.revision_files(run.cluster.app[0])["environment"]
    host.write("etc/site.env", environment)
    host.activate_slot()
    for name, text in {"environment": environment, "release": "r1", "fingerprint": "1"}.items():
        host.write(f"state/revisions/r1.1/{name}", text)
    host.write("state/history", "r1.1\n")
    facts = host.facts()
    assert facts.upload_limit_of == {"r1.1": 50}

    slot = slot_of("app1", facts, facts.slot("active"), "r1.1", 0)
    plan = Plan([Step(Action.DRAIN, (slot,))])
    assert longest_linger(build_settings(defaults()), plan) == "8h"
    assert longest_linger(build_settings(defaults(session_timeout="5m")), plan) == "5m"
