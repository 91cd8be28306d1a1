"""Certificates of a CA with nginx_site: those of the operator's certbot, and then the kit's."""

import re

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from tests.lab.authority import DIRECTORY, Authority
from tests.lab.by_hand import put, start_app
from tests.lab.moving import Move
from tests.lab.rig import WORKER, Rig, wait_until
from tests.lab.test_adoption_of_two import COMMAND

pytestmark = pytest.mark.light
NAME = "shop.example"
SITE = f"""server {{
    listen 80;
    server_name {NAME};
    location / {{ proxy_pass http://127.0.0.1:8080; }}
}}"""
CERTBOT = f"""
apt-get install -qq --no-install-recommends nginx python3-certbot-nginx >/dev/null 2>&1
systemctl restart nginx
certbot -q -n --nginx -d {NAME} --server {DIRECTORY} --agree-tos --register-unsafely-without-email
"""
SERIAL = (
    f"openssl s_client -connect 127.0.0.1:443 -servername {NAME} </dev/null 2>&1"
    " | openssl x509 -noout -serial"
)


class OnOneHost(Authority):
    lbs = ("app1",)


def test_certbot_goes_on_renewing_and_the_kit_can_take_that_over(tmp_path):
    one = Topology(f"session-certbot{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(one).running() as rig:
        authority, move = OnOneHost(rig), Move.of(rig, tmp_path)
        authority.begin()
        authority.lead(NAME, "app1")
        start_app(rig, "app1", light_jar(one), COMMAND)
        put(rig, "app1", "/etc/nginx/conf.d/shop.conf", SITE)
        rig.run("app1", f"set -e\n{CERTBOT}")
        move.init("--adopt")
        move.add_settings(f"java_command = {JAVA!r}", f"journey = {JOURNEY}")
        move.run("deploy")

        before = rig.run("app1", SERIAL)
        rig.run("app1", "certbot -q renew --force-renewal --no-random-sleep-on-renew")
        wait_until(lambda: rig.run("app1", SERIAL) != before)
        assert "edited by hand" not in move.run("deploy")

        before, file = rig.run("app1", SERIAL), tmp_path / "nginx/production.conf"
        file.write_text(re.sub(r"ssl_certificate.*", "", file.read_text()))
        acme = ("tls=acme", f"acme_directory={DIRECTORY}")
        move.run("deploy", *acme)
        assert rig.run("app1", SERIAL) != before
        assert "issued by a CA" in move.run("verify", *acme)
