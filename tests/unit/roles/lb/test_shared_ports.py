"""Two apps with different names share nginx's ports for HTTP and HTTPS."""

import os
from contextlib import ExitStack
from pathlib import Path
from threading import Thread

import httpx
import pytest
import trustme

from roles.lb.paths import LbPaths
from roles.lb.site import render_default
from tests.unit.doubles.edge_app import EdgeApp
from tests.unit.doubles.lb import lb_settings, site_text, upstream_text
from tests.unit.doubles.loopback_nginx import running_nginx, unused_port
from tests.unit.doubles.loopback_site import HERE

APPS = ("shop", "forum")
TICKET_KEY_BYTES = 80


@pytest.fixture
def ports(tmp_path):
    """Run both apps behind one nginx, and provide its ports."""
    ports, ca = {"http_port": unused_port(), "https_port": unused_port()}, trustme.CA()
    (tmp_path / Path(LbPaths.ticket_key).name).write_bytes(os.urandom(TICKET_KEY_BYTES))
    upstreams = sites = ""
    with ExitStack() as stack:
        for name in APPS:
            app = stack.enter_context(EdgeApp(name))
            Thread(target=app.serve_forever, args=[0.01], daemon=True).start()
            stack.callback(app.shutdown)
            pem = tmp_path / f"{name}.pem"
            ca.issue_cert(f"{name}.example").private_key_and_cert_chain_pem.write_to_path(pem)
            tls = {"tls": "files", "tls_certificate": f"host:{pem}", "tls_key": f"host:{pem}"}
            settings = lb_settings(app_name=name, server_names=[f"{name}.example"], **tls, **ports)
            upstreams += upstream_text(settings, servers={"app1": f"127.0.0.1:{app.server_port}"})
            sites += site_text(settings, HERE)
        sites += "".join(render_default(settings, HERE, port) for port in settings.listen_ports)
        sites = sites.replace(settings.paths.nginx_secrets, str(tmp_path))
        stack.enter_context(running_nginx(tmp_path, upstreams, sites))
        yield ports


def get(scheme, ports, name):
    url = f"{scheme}://127.0.0.1:{ports[f'{scheme}_port']}/"
    with httpx.Client(verify=False, headers={"Host": name}) as client:
        return client.get(url, extensions={"sni_hostname": name})


def test_each_app_gets_only_the_requests_for_its_own_name(ports):
    for app in APPS:
        name = f"{app}.example"
        assert get("http", ports, name).next_request.url.host == name
        assert get("https", ports, name).json()["server"] == app
    assert get("http", ports, "other.example").status_code == 421
    with pytest.raises(httpx.ConnectError):
        get("https", ports, "other.example")
