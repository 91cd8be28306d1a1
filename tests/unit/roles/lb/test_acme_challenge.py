"""The CA gets its challenge over HTTPS too, from any load balancer."""

import os
from contextlib import contextmanager
from pathlib import Path

import httpx
import pytest
import trustme

from roles.engine.member import Member
from tests.unit.doubles.lb import lb_settings
from tests.unit.doubles.loopback_nginx import reload_nginx, unused_port
from tests.unit.doubles.loopback_site import edge
from tests.unit.roles.lb.test_own_site_needs import APP, write

NAME, CHALLENGE = "shop.example", "/.well-known/acme-challenge/a"
PRIVATE = f"""server {{
    listen HTTPS ssl; server_name {NAME};
    auth_basic staging; auth_basic_user_file /dev/null; deny all;
    location / {{ {APP} }}
}}"""
REDIRECT = f"server {{ listen PORT; server_name {NAME}; return 301 https://$host$request_uri; }}"
SITES = {"kit": "", "own": f"{PRIVATE}\n{REDIRECT}", "own-only-https": PRIVATE}


@contextmanager
def load_balancer(folder, own, peers=()):
    folder.mkdir()
    paths, port = lb_settings().paths, unused_port()
    certificate = trustme.CA().issue_cert(NAME).private_key_and_cert_chain_pem
    certificate.write_to_path(str(folder / Path(paths.certificate_file).name))
    (folder / Path(paths.ticket_key).name).write_bytes(os.urandom(80))
    settings = {"tls": "acme", "server_names": [NAME], "https_port": port}
    with edge(folder, own=own.replace("HTTPS", str(port)), peers=peers, **settings) as site:
        yield site


def challenge_over_https(site):
    url = f"https://127.0.0.1:{site.settings.https_port}{CHALLENGE}"
    with httpx.Client(verify=False, headers={"Host": NAME}) as client:
        return client.get(url, extensions={"sni_hostname": NAME})


@pytest.mark.parametrize("own", SITES.values(), ids=SITES)
def test_challenge_is_served_by_this_load_balancer_or_another(tmp_path, own):
    with load_balancer(tmp_path / "a", own, [Member("b", "127.0.0.2")]) as first:
        assert challenge_over_https(first).status_code == 404
        with load_balancer(tmp_path / "b", own) as second:
            write(second.folder / f"acme{CHALLENGE}", "the proof")
            assert challenge_over_https(second).text == "the proof"

            # Real load balancers differ in their addresses, but these two in their ports.
            file = first.folder / "site.conf"
            text = file.read_text()
            ports = zip(first.settings.listen_ports, second.settings.listen_ports, strict=True)
            for same, actual in ports:
                text = text.replace(f"127.0.0.2:{same}", f"127.0.0.1:{actual}")
            file.write_text(text)
            reload_nginx(first.folder)
            assert challenge_over_https(first).text == "the proof"
        assert first.begun(f"GET {CHALLENGE}") == 0
