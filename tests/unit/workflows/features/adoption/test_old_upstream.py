"""An adoption keeps each visitor on their old instance, or says who may lose a session."""

import os
import socket
from contextlib import ExitStack
from http.client import HTTPConnection
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

import pytest

from roles.agent.machine.commands import Commands
from roles.agent.queries import resolve_name
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.lb.backends import Backend
from roles.lb.facts import LbFacts
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from session_cluster.features.adoption.old_upstream import read_old_upstreams
from session_cluster.features.adoption.state import old_backends
from tests.unit.doubles.lb import lb_settings
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.replies import printed
from tests.unit.workflows.features.adoption.test_same_answers import (
    COMMANDS,
    NGINX_CONF,
    Vm,
    adopt,
    backend,
)

PORTS = (8080, 8081, 8082)
APPS = [f"127.0.0.1:{port}" for port in PORTS]
A, B, C = (f"server {each}" for each in APPS)
BOTH, NAMED = f"{A}; {B};", "server localhost:8080; server localhost:8081;"
SITE = "server { listen 80; server_name shop.example; location / { proxy_pass http://pool; } %s }"
REAL_IP = "set_real_ip_from 127.0.0.0/8; real_ip_header X-Forwarded-For; real_ip_recursive on;"
NAMES = {"localhost": ["::1", "127.0.0.1"], "apps": ["127.0.0.1", "127.0.0.2"]}


def run_with(settings, all_facts, ask):
    lbs = {Member(f"lb{n}", f"192.0.2.{n}"): facts for n, facts in enumerate(all_facts, 1)}
    return SimpleNamespace(
        settings=settings.model_copy(update={"adopt_apps": APPS}),
        cluster=SimpleNamespace(lb=list(lbs)),
        facts=lbs.get,
        ask=lambda _lb, _script, variables, _timeout: ScriptResult(True, ask(**variables)),
    )


def instances_reached(vm, received):
    """Return the port that each of 48 visitors from different networks reaches."""
    ports = []
    with vm.running():
        for n in range(48):
            headers = {
                "Cookie": f"JSESSIONID={n:032X}",
                "X-Forwarded-For": f"198.51.{n * n % 251}.1" if n % 3 else f"2001:db8::{n}",
            }
            visitor = HTTPConnection("127.0.0.1", vm.ports[80], 10, (f"127.0.{n**3 % 251}.1", 0))
            visitor.request("POST" if n % 5 == 0 else "GET", "/", headers=headers)
            response = visitor.getresponse()
            assert response.read() and response.status == 200
            visitor.close()
            ports += [port for port, requests in received.items() if requests and requests.pop()]
    return ports


def before_and_after(upstream, http="", stopped=()):
    """Return the instances that visitors reach before and after an adoption, and the warnings."""
    received, risks = {port: [] for port in (*PORTS, 9000)}, []

    def ask(host_name="", endpoints=""):
        if host_name:
            machine = SimpleNamespace(commands=Commands())
            return printed(resolve_name.main(machine, resolve_name.HostName(host_name)))
        address, port = endpoints.split("/")
        try:
            socket.create_connection((address, vm.ports[int(port)])).close()
        except OSError:
            return []
        return [f"open {endpoints}"]

    def upstream_for(settings, facts):
        run = run_with(settings, [facts], ask)
        copies, risks[:] = read_old_upstreams(run)
        backends = [Backend("0" * 10, "127.0.0.1:9000", Profile.STICKY), *old_backends(run)]
        return render_upstream(settings, backends, ProxiedApp(), *copies.values())

    with ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory()))
        ports = {port: stack.enter_context(backend(each)) for port, each in received.items()}
        vm = Vm(folder / "nginx", COMMANDS[0], ports | {p: unused_port() for p in (80, *stopped)})
        user = "" if os.geteuid() else "user root root;"
        includes = "include /etc/nginx/conf.d/*.conf; include /etc/nginx/sites-enabled/*;"
        vm.write("nginx.conf", NGINX_CONF % {"user": user, "http": http, "includes": includes})
        vm.write("sites-enabled/shop", f"upstream pool {{ {upstream} }} {SITE % ''}")
        before = instances_reached(vm, received)
        adopt(vm, folder / "own.conf", upstream_for, PORTS)
        return before, instances_reached(vm, received), risks


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("upstream", "options"),
    [
        (f"ip_hash; {NAMED}", {}),
        (f"ip_hash; {C} weight=3; {A} max_fails=2; {B} weight=2; keepalive 8;", {}),
        (f"ip_hash; {A}; {B} down; {C};", {}),
        (f"ip_hash; {BOTH} {C};", {"stopped": [8081]}),
        (f"ip_hash; {A}; {BOTH}", {}),
        (f"{C} backup; {BOTH} ip_hash;", {}),
        (f"{A} backup; {B};", {}),
        (f"ip_hash; {BOTH}", {"http": REAL_IP}),
        (f"hash $binary_remote_addr; {BOTH} {C} weight=2;", {"http": REAL_IP}),
        (f'hash "a ${{remote_addr}}b" consistent; {BOTH} {C};', {"stopped": [8080]}),
        (f"hash $cookie_JSESSIONID consistent; {A} weight=2; {B};", {}),
    ],
)
def test_nginx_chooses_the_same_instance_after_the_adoption(upstream, options):
    before, after, risks = before_and_after(upstream, **options)
    assert after == before and not risks


@pytest.fixture
def read(tmp_path):
    def copies_and_risks(*upstreams, http="", location="", closed=(), **data):
        def ask(host_name="", endpoints=""):
            if host_name:
                return printed(resolve_name.Resolved(NAMES[host_name]))
            return [] if endpoints in closed else [f"open {endpoints}"]

        main, own = "/etc/nginx/nginx.conf", tmp_path / "own.conf"
        own.write_text(SITE.replace("pool", "image-studio") % "")
        texts = (f"http {{ {http} upstream pool {{ {u} }} {SITE % location} }}" for u in upstreams)
        facts = [LbFacts(nginx_files={main: text}, adoption="trial") for text in texts]
        settings = lb_settings(nginx_site=str(own), adopt_nginx=[main], **data)
        copies, risks = read_old_upstreams(run_with(settings, facts, ask))
        return [" ".join(each).replace(" max_fails=0", "") for each in copies.values()], risks

    return copies_and_risks


def test_each_address_of_a_name_is_a_peer(read):
    copy = f"{A} down; {A}; {B}; {B}; ip_hash;"
    assert read(f"ip_hash; {NAMED}", closed=["::1/8080"]) == ([copy], [])


def test_consistent_hash_keeps_the_names(read):
    upstream = f"{NAMED} hash $remote_addr consistent;"
    assert read(upstream) == ([upstream], [])


def test_each_load_balancer_keeps_its_own_choice(read):
    upstreams = [f"{A}; {B}; ip_hash;", f"{B}; {A}; ip_hash;"]
    copies, (risk,) = read(*upstreams)
    assert copies == upstreams and "who change between lb1 and lb2" in risk
    assert read(upstreams[0], upstreams[0])[1] == []


def test_same_proxies_as_before_are_no_risk(read):
    assert read(f"ip_hash; {BOTH}", http=REAL_IP, trusted_proxies=["127.0.0.0/8"])[1] == []


@pytest.mark.parametrize(
    ("upstream", "options", "said"),
    [
        (BOTH, {}, "uses round robin"),
        (f"ip_hash; least_conn; {BOTH}", {}, "uses least_conn"),
        (f"random two; {BOTH}", {}, "uses random"),
        (f"hash $request_uri; {BOTH}", {}, "hashes $request_uri"),
        (f"hash $http_x_forwarded_for; {BOTH}", {}, "hashes $http_x_forwarded_for"),
        (f"hash $http_a; {BOTH}", {"http": "proxy_set_header A 1;"}, "hashes $http_a"),
        (f"hash $cookie_route; {BOTH}", {}, "who send no $cookie_route"),
        (f"ip_hash; {BOTH}", {"trusted_proxies": ["10.0.0.0/8"]}, "through a proxy"),
        ("ip_hash; server apps:8080;", {}, "no fixed order"),
        (f"ip_hash; {A}; server 127.0.0.1:7000;", {}, "7000, which adopt_apps doesn't name"),
        ("server 127.0.0.1:7000;", {}, "no upstream that reaches adopt_apps"),
        (f"hash $remote_addr consistent; {NAMED}", {"closed": ["::1/8080"]}, "only some addresses"),
        (
            f"ip_hash; {BOTH}",
            {"location": f"location /admin {{ proxy_pass http://{APPS[1]}; }}"},
            "uses pool and 127.0.0.1:8081",
        ),
    ],
)
def test_choice_that_cannot_be_repeated_is_a_risk(read, upstream, options, said):
    assert said in read(upstream, **options)[1][0]
