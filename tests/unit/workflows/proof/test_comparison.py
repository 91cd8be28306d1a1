"""The comparison of an adoption, with a real nginx on loopback before and after the switch."""

from base64 import b64decode, b64encode
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from unittest.mock import Mock

import pytest

from roles.agent.entrance.requests import Entrance, ProbeRequest, ProbeTimeouts, responses
from roles.agent.machine.commands import ProgramResult
from roles.agent.machine.network import ProbeResponse
from roles.engine.errors import RefusedError
from session_cluster.features.adoption.comparison import SiteComparison
from session_cluster.features.adoption.questions import ComparisonRequests, comparison_requests_for
from session_cluster.rollout.proof.asking import ask_site
from tests.unit.doubles.certificates import make_certificate
from tests.unit.doubles.examples import host_facts
from tests.unit.doubles.loopback_nginx import reload_nginx, running_nginx, unused_port
from tests.unit.doubles.loopback_site import Edge, edge

OLD_FILE, TEST = "/etc/nginx/sites-enabled/shop", "session-cluster-test"
SITE = """server {
    listen PORT;
    server_name shop.example;
    location / { proxy_pass http://APP; }
    location /sso/ { return 302 https://id.example/$request_id?state=$request_id&key=s3cret; }
    location /admin/ { deny all; }
}"""
FILES = ("upstream.conf", "site.conf")
PATIENT = ProbeTimeouts(10, 60)


@dataclass
class Compared:
    site: Edge
    differences: list
    summary: list


def load(site, texts):
    for name, text in texts.items():
        (site.folder / name).write_text(text)
    reload_nginx(site.folder)


@pytest.fixture
def compare(here, tmp_path):
    @contextmanager
    def run(old, new, **data):
        with edge(tmp_path / "lb", own=new.replace("APP", "image-studio")) as site:
            address = f"127.0.0.1:{site.apps[0].server_port}"
            kits = {name: (site.folder / name).read_text() for name in FILES}
            by_hand = old.replace("APP", address).replace("PORT", f"127.0.0.1:{site.port}")
            load(site, {"upstream.conf": "", "site.conf": by_hand})
            printed = (
                "# configuration file /etc/nginx/nginx.conf:\nhttp { include sites-enabled/*; }\n"
                f"# configuration file {OLD_FILE}:\n{by_hand}\n"
            )
            facts = host_facts([f"nginx_files {b64encode(printed.encode()).decode()}"])
            own = {"nginx_site": site.folder / "own.conf", "adopt_nginx": [OLD_FILE]}
            run = here.run(**own, **data)
            questions = comparison_requests_for(run.settings, facts, [])
            ask = partial(ask_site, run)
            comparison = SiteComparison(run.settings, run.cluster.lb[0], questions, ask, Mock())
            comparison.ask_old_site()
            load(site, kits)
            yield Compared(site, comparison.differences(), list(comparison.summary(0)))

    return run


def test_same_site_differs_only_in_actuator_which_the_plan_names(compare):
    with compare(SITE, SITE) as found:
        assert found.differences == []
        assert found.summary == ["compared 10 requests with the old site; no unplanned difference"]
        # Twice the old site, and never the new one.
        assert found.site.begun("GET /actuator/health") == 2


def test_public_endpoint_must_go_on_answering(compare):
    # The nginx of this test has no public endpoints.
    with compare(SITE, SITE, public_endpoints=["health"]) as found:
        (only,) = found.differences
    assert only.request.endswith("/actuator/health") and only.after == "404, text/html"


def test_lost_protection_and_a_changed_redirect_are_found(compare):
    new = SITE.replace("deny all;", "proxy_pass http://APP;").replace("https://id", "http://id")
    with compare(SITE, new) as found:
        changes = {each.request.split("/", 3)[3]: each for each in found.differences}
    assert set(changes) == {"sso/", f"sso/{TEST}", "admin/", f"admin/{TEST}"}
    assert (changes["admin/"].before, changes["admin/"].after) == (
        "403, text/html",
        "200, application/json",
    )
    assert changes["sso/"].after == "302 to http://id.example/*?state=…&key=…, text/html"


def test_host_name_that_was_refused_must_not_reach_the_app(compare):
    with compare(f"server {{ listen PORT; return 444; }}\n{SITE}", SITE) as found:
        assert {(each.before, each.after) for each in found.differences} == {
            ("no response", "200, application/json")
        }
        assert any(f"{TEST}.invalid" in each.request for each in found.differences)


@pytest.mark.thorough
def test_rate_limits_cause_no_difference(compare):
    limits = """limit_req zone=all;
        location = /login { limit_req zone=few; proxy_pass http://APP; }
        location /admin/"""
    site = """limit_req_zone $server_port zone=all:1m rate=20r/s;
        limit_req_zone $server_port zone=few:1m rate=1r/m;"""
    site += SITE.replace("location /admin/", limits).replace(
        "zone=few;", "zone=few burst=1 nodelay;"
    )
    with compare(site, site) as found:
        assert found.differences == []
        assert found.summary[0].startswith("compared 10 ") and "rate limit" in found.summary[1]


def scripted(hosts, *rounds):
    """Return the comparison of one request, with its status in each round; None is not sent."""
    request, statuses = ProbeRequest(Entrance("a", "127.0.0.1", 80), "/"), iter(rounds)

    def ask(lb, requests, patience):
        status = next(statuses) if requests else None
        return {} if status is None else {request: ProbeResponse(status)}

    comparison = SiteComparison(
        hosts.run().settings, None, ComparisonRequests([request]), ask, Mock()
    )
    comparison.ask_old_site()
    return comparison


@pytest.mark.parametrize(
    ("rounds", "differs", "said"),
    [
        ((200, 200, 502, 502, 502), True, "compared 1"),
        ((200, 200, 502, 502, 200), False, "compared 1"),
        ((200, 200, 502, None, None), True, "compared 1"),
        ((200, 200, None), False, "the limit of 60 s: 1"),
        ((200, None), False, "the limit of 30 s"),
        ((200, 500), False, "no steady response: 1"),
        ((502, 502), False, "no steady response: 1"),
        ((0, 0), False, "nothing could be compared"),
    ],
)
def test_only_lasting_differences_count_and_omissions_are_told(hosts, rounds, differs, said):
    comparison = scripted(hosts, *rounds)
    assert bool(comparison.differences()) == differs
    assert said in " ".join(comparison.summary(0))


def test_request_has_the_name_in_tls_and_uses_the_proxy_protocol(here, agent, tmp_path):
    port, run = unused_port(), here.run()
    made = make_certificate("shop.invalid")
    (tmp_path / "site.pem").write_bytes(made.certificate + made.key)
    site = f"""server {{
        listen {port} ssl proxy_protocol;
        ssl_certificate site.pem; ssl_certificate_key site.pem;
        absolute_redirect off;
        return 302 /$ssl_server_name/$http_session_cluster_test/$http_cookie;
    }}"""
    request = ProbeRequest(Entrance("shop.invalid", "127.0.0.1", port, True, True), "/")
    with running_nginx(tmp_path, "", site):
        (response,) = ask_site(run, run.cluster.lb[0], [request], PATIENT).values()
        handshake = {"shown_at": port, "shown_name": "", "has_proxy_protocol": "yes"}
        (line,) = agent("queries.shown_certificate", handshake).lines
        assert b64decode(line.split()[1]) == made.certificate
    assert response.location == f"https://shop.invalid:{port}/shop.invalid/probe/"


@pytest.mark.parametrize("name", ["SESSION", "OWN"])
def test_sessions_that_the_requests_have_made_in_redis_are_deleted(here, tmp_path, name):
    port, run = unused_port(), here.run(session_profile="clustered")
    run.first_facts[run.cluster.app[0]] = host_facts(["blue_state active", "blue_cookie OWN"])
    cookies = f'add_header Set-Cookie "{name}=YWJj; Path=/"; add_header Set-Cookie theme=dark;'
    with running_nginx(tmp_path, "", f"server {{ listen {port}; {cookies} return 200; }}"):
        ask_site(
            run, run.cluster.lb[0], [ProbeRequest(Entrance("a", "127.0.0.1", port), "/")], PATIENT
        )
    keys = here.given["forget_sessions"]["keys"].split()
    assert [key.rpartition(":")[2] for key in keys] == ["YWJj", "abc"]


def test_nothing_is_sent_to_another_host_or_after_the_time():
    machine = Mock(**{"clock.now.side_effect": [0, 1, 31]})
    machine.commands.output.return_value = "2: eth0 inet 192.0.2.1/24 brd 192.0.2.255"
    machine.commands.run.return_value = ProgramResult(0, b"\n200")
    addresses = ("192.0.2.10", "192.0.2.1", "127.0.0.1")
    requests = [ProbeRequest(Entrance("a", address, 80), "/") for address in addresses]
    assert list(responses(machine, requests, ProbeTimeouts(4, 30))) == [
        (1, ProbeResponse(200, "", "", []))
    ]
    assert machine.commands.run.call_count == 1


def test_load_balancer_that_cannot_ask_is_an_error_without_responses(hosts):
    run, hosts.failing = hosts.run(), {"ask_site"}
    hosts.answers["ask_site"] = ["out of memory", 'reply:Responses [[[0, [302, "/?key=s3cret"']
    with pytest.raises(RefusedError, match=r"could not request the site \(out of memory\)"):
        ask_site(
            run, run.cluster.lb[0], [ProbeRequest(Entrance("a", "127.0.0.1", 80), "/")], PATIENT
        )
