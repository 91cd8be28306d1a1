"""The same requests go through an nginx configuration before and after its adoption.

The visitor and the app must receive the same, except for what .github/details/nginx.md lists. The
variable NGINX_COMMANDS may name further versions of nginx, separated by spaces.
"""

import os
import re
import signal
import subprocess
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from shutil import rmtree, which
from tempfile import TemporaryDirectory
from threading import Thread

import httpx
import pytest

from roles.lb.backends import Backend
from roles.lb.conflicts import nginx_clashes
from roles.lb.existing_sites import read_nginx
from roles.lb.facts import LbFacts
from roles.lb.files import lb_files
from roles.lb.nginx_features import host_nginx
from roles.lb.old_files import remaining_files, removed_files, rewritten_files
from roles.lb.own_settings import implied_settings
from roles.lb.site import SiteState
from roles.lb.syntax import files_in
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from session_cluster.features.adoption.old_site.site_choice import find_site
from tests.unit.doubles.edge_app import OFFER
from tests.unit.doubles.lb import lb_settings
from tests.unit.doubles.loopback_nginx import unused_port, wait_until
from tests.unit.doubles.role import role_facts
from tests.unit.workflows.features.adoption.configurations import CONFIGURATIONS, PROXY_PARAMS
from tests.unit.workflows.features.adoption.test_init import Host, java

pytestmark = pytest.mark.thorough
COMMANDS = [which("nginx") or "/usr/sbin/nginx", *os.environ.get("NGINX_COMMANDS", "").split()]
NGINX_CONF = """daemon off; pid /etc/nginx/pid; error_log /etc/nginx/error.log; %(user)s
events { }
http {
    access_log off;
    client_body_temp_path /etc/nginx/body; proxy_temp_path /etc/nginx/proxy;
    fastcgi_temp_path /etc/nginx/f; uwsgi_temp_path /etc/nginx/u; scgi_temp_path /etc/nginx/s;
    %(http)s
    %(includes)s
}
"""
REQUESTS = (
    "GET /",
    "GET /api/items?size=%2B1&name=a%20b",
    "GET /api",
    "GET /api/a%2Fb;jsessionid=1/%C3%BC",
    "GET //two//slashes/",
    "GET /api/redirect/absolute",
    "GET /api/redirect/relative",
    "GET /api/cookie",
    "GET /api/status/404",
    "GET /api/status/503",
    "HEAD /api/head",
    "OPTIONS /api/options",
    "POST /api/form 100",
    "PUT /api/chunks chunked",
    "POST /api/upload 2000000",
    "GET /id X-Request-ID:from-the-visitor",
    "GET /unknown Host:unknown.example",
)
VISITORS_HEADERS = {"Cookie": "a=1", "api_key": "k", "CF-Connecting-IP": "192.0.2.7"}
# These describe a connection or the time.
INCIDENTAL = {"connection", "date", "expires", "etag", "last-modified"}
# nginx gives a streamed body a length if all of it has arrived already.
FRAMING = {"content-length", "transfer-encoding"}


class Recorder(BaseHTTPRequestHandler):
    """An app that notes each request in its server's list `received`."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def _body(self):
        if not self.headers["Transfer-Encoding"]:
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body

    def _answer(self):
        left_out = INCIDENTAL | FRAMING | {OFFER.lower()}
        headers = [f"{n}: {v[:99]}" for n, v in self.headers.items() if n.lower() not in left_out]
        request = self.requestline.rpartition(" ")[0]
        self.server.received.append((request, sorted(headers), f"{len(self._body())} bytes"))
        *_, kind, last = ["", *self.path.split("/")]
        status = int(last) if kind == "status" else 302 if kind == "redirect" else 200
        body = f"the app's {status} page".encode()
        self.send_response(status)
        for name, value in {**self._more_headers(kind, last), "Content-Length": len(body)}.items():
            self.send_header(name, value)
        if self.close_connection:
            # Without this header, an upstream with `keepalive` would reuse the closing connection.
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def _more_headers(self, kind, last):
        special = {
            "absolute": {"Location": f"http://{self.headers['Host']}/login"},
            "relative": {"Location": "/login"},
            "cookie": {"Set-Cookie": "cart=1; Path=/"},
            "download": {"X-Accel-Redirect": "/files/note.txt"},
        }
        large = {"X-Large": "a" * int(last)} if kind == "large-header" else {}
        return {"Content-Type": "text/html", "X-Powered-By": "Java"} | special.get(last, large)

    do_GET = do_HEAD = do_OPTIONS = do_POST = do_PUT = _answer  # noqa: N815

    def version_string(self):
        return "the app"

    def log_message(self, *_):
        pass


@contextmanager
def backend(received):
    with ThreadingHTTPServer(("127.0.0.1", 0), Recorder) as server:
        server.received, server.daemon_threads = received, True
        Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server.server_port
        server.shutdown()


class Vm:
    """A folder that plays /etc/nginx, with free ports in place of the usual ones."""

    def __init__(self, folder, command, ports):
        self.folder, self.ports = folder, ports
        self.nginx = [command, "-p", folder, "-c", folder / "nginx.conf"]

    def write(self, path, text):
        for usual, port in self.ports.items():
            text = re.sub(rf"(?<=[: ]){usual}\b", str(port), text)
        text = re.sub(r"listen (?=\d)", "listen 127.0.0.1:", text)
        text = re.sub("/etc/nginx/|/var/log/nginx/|/run/|/usr/share/", f"{self.folder}/", text)
        self.file(path).parent.mkdir(parents=True, exist_ok=True)
        self.file(path).write_text(text)

    def file(self, path):
        return self.folder / re.sub("^(/etc/nginx|/usr/share)/", "", path)

    def as_usual(self, text):
        for usual, port in self.ports.items():
            text = re.sub(rf"\b{port}\b", str(usual), text)
        return text.replace("listen 127.0.0.1:", "listen ").replace(str(self.folder), "/etc/nginx")

    def ask(self, option):
        ended = subprocess.run([*self.nginx, option], capture_output=True, text=True)
        assert ended.returncode == 0, ended.stderr
        return self.as_usual(ended.stdout or ended.stderr)

    @contextmanager
    def running(self):
        rmtree(self.folder / "cache", ignore_errors=True)
        (self.folder / "pid").unlink(missing_ok=True)
        with subprocess.Popen(self.nginx, start_new_session=True) as master:
            try:
                wait_until(lambda: master.poll() is not None or (self.folder / "pid").exists())
                assert master.poll() is None, "nginx did not start"
                yield
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(master.pid, signal.SIGKILL)


def clustered_upstream(app_port, settings, _facts):
    slot = Backend("0" * 10, f"127.0.0.1:{app_port}", Profile.CLUSTERED)
    return render_upstream(settings, [slot], ProxiedApp())


def adopt(vm, own_file, upstream_for, old_ports=(8080,)):
    """Write nginx's files as `init --adopt` and the first deploy do."""
    printed = vm.ask("-T")
    old = find_site([Host(*(java(port=each) for each in old_ports), nginx=files_in(printed))], ())
    routes = old.routes[old.front]
    own_file.write_text(old.front.nginx_site_text(routes, "image-studio"))
    settings = lb_settings(
        nginx_site=str(own_file),
        adopt_nginx=old.front.files_of(routes),
        connections_per_address=0,
        uploads_per_address=0,
    )
    settings = settings.model_copy(update=implied_settings(settings))
    facts = role_facts(
        LbFacts,
        nginx_version=re.search(r"nginx/([\d.]+)", vm.ask("-v"))[1],
        nginx_files=files_in(printed),
        nginx_output=printed.encode(),
        nginx_sites=tuple(each for each in read_nginx(printed) if hasattr(each, "ports")),
    )
    assert not list(nginx_clashes(settings, facts))
    for path in removed_files(settings, facts):
        vm.file(path).unlink()
    for path, content in rewritten_files(settings, facts).items():
        vm.write(path, content.decode())
    nginx = replace(host_nginx(facts), files=remaining_files(settings, facts))
    upstream = upstream_for(settings, facts)
    for path, text in lb_files(
        settings, (), nginx, upstream, SiteState(maintenance=False, actuators=()), ()
    ).items():
        if text and path.startswith(("/etc/nginx/", settings.paths.error_pages)):
            vm.write(path.replace("sites-available", "sites-enabled"), text)


def answer(client, request):
    method, path, *options = request.split()
    headers, content = dict(each.split(":") for each in options if ":" in each), None
    if options[:1] == ["chunked"]:
        content = iter([b"one", b"two"])
    elif options and options[0].isdecimal():
        content = bytes(int(options[0]))
    response = client.request(method, f"{client.base_url}{path}", headers=headers, content=content)
    shown = [f"{n}: {v[:99]}" for n, v in response.headers.multi_items() if n not in INCIDENTAL]
    return response.status_code, sorted(shown), response.text


def visit(vm, configuration, received):
    """Return for each request what the visitor and the backends have received."""
    url = f"{'https' if configuration.has_tls else 'http'}://127.0.0.1:{vm.ports[80]}"
    headers, seen = {"Host": f"shop.example:{vm.ports[80]}", **VISITORS_HEADERS}, []
    with vm.running(), httpx.Client(base_url=url, headers=headers, verify=False) as client:
        for request in (*REQUESTS, *configuration.asks):
            received.clear()
            seen.append(vm.as_usual(f"{request[:50]}: {answer(client, request)} {received}"))
    return seen


@pytest.fixture(scope="module")
def certificate():
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=shop.example"
    command = ["openssl", "req", "-x509", *key.split()]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("name", CONFIGURATIONS)
def test_visitor_and_app_receive_the_same(name, command, certificate):
    configuration, received = CONFIGURATIONS[name], []
    with ExitStack() as stack:
        # A socket's path must be short.
        folder = Path(stack.enter_context(TemporaryDirectory()))
        old_app, new_app, other = (stack.enter_context(backend(received)) for _ in range(3))
        if configuration.is_app_down:
            old_app = new_app = unused_port()
        vm = Vm(folder / "nginx", command, {80: unused_port(), 8080: old_app, 2368: other})
        user = "" if os.geteuid() else "user root root;"
        files = {
            "nginx.conf": NGINX_CONF % {"user": user, **vars(configuration)},
            "proxy_params": PROXY_PARAMS,
            "shop.pem": certificate,
            "sites-enabled/shop": configuration.site,
            **configuration.files,
        }
        for path, text in files.items():
            vm.write(path, text)

        before = visit(vm, configuration, received)
        adopt(vm, folder / "own.conf", partial(clustered_upstream, new_app))
        after = visit(vm, configuration, received)
    assert configuration.shows in "".join(each.partition(": ")[2] for each in before)
    assert after == before
