"""A site whose server blocks are in a hand-written nginx.conf moves in, out, and in again."""

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from tests.lab.by_hand import HOME, NAME, put, start_app, start_nginx
from tests.lab.moving import SITE, Move
from tests.lab.rig import WORKER, Rig

pytestmark = pytest.mark.light
COMMAND = f"/usr/bin/env SERVER_ADDRESS=127.0.0.1 SERVER_PORT=8080 {JAVA} -jar {HOME}/shop.jar"
NGINX_CONF = f"""user www-data;
pid /run/nginx.pid;
events {{ worker_connections 512; }}
http {{
    include /etc/nginx/conf.d/*.conf;
    client_max_body_size 80m;
    ssl_certificate /etc/letsencrypt/live/{NAME}/fullchain.pem;
    ssl_certificate_key /etc/letsencrypt/live/{NAME}/privkey.pem;
    upstream spring {{ server 127.0.0.1:8080; }}
    server {{
        listen 443 ssl;
        server_name {NAME};
        include live.inc;
        location /uploads/ {{ root /var/www; }}
        location / {{
            include proxy_params;
            proxy_pass $live;
        }}
    }}
}}
"""
VISIT = "curl -sk -o /dev/null -w '%{http_code} ' --connect-to ::127.0.0.1:"


def answers(rig):
    upload = f"head -c 15000000 /dev/zero | {VISIT} --data-binary @- https://{NAME}/news"
    pages = (f"{VISIT} https://{NAME}{path}" for path in ("/news", "/uploads/note.txt"))
    return rig.run("app1", "; ".join([*pages, upload]))


def test_server_blocks_leave_nginx_conf_and_return(tmp_path):
    one = Topology(f"session-adoption-conf{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(one).running() as rig:
        start_app(rig, "app1", light_jar(one), COMMAND)
        start_nginx(rig, "app1")
        put(rig, "app1", "/etc/nginx/live.inc", "set $live http://spring;")
        put(rig, "app1", "/etc/nginx/nginx.conf", NGINX_CONF)
        rig.run("app1", "echo 'proxy_http_version 1.1;' >>/etc/nginx/proxy_params")
        rig.run("app1", "systemctl restart nginx")
        move, before = Move.of(rig, tmp_path), answers(rig)
        assert before.startswith("200 200 ") and "413" not in before

        move.init("--adopt")
        move.add_settings(f"java_command = {JAVA!r}", f"journey = {JOURNEY}", "watch_seconds = 0")
        output = move.run("deploy")
        assert "Edits /etc/nginx/nginx.conf on app1" in output and "Replaces" not in output
        # The site has no TLS, so a proxy may be in front. It sets no retries of its own.
        assert "set trusted_proxies first" in output and "retries" not in output
        assert "proxy_pass" not in rig.run("app1", "cat /etc/nginx/nginx.conf")
        move.run("drain", "allow_session_loss=true")
        assert answers(rig) == before and not move.runs_old_app()
        assert "Nothing was changed" in move.run("deploy")
        move.kit.run("verify", SITE)

        move.run("rollback", "release=original")
        assert rig.run("app1", "cat /etc/nginx/nginx.conf") == NGINX_CONF
        assert answers(rig) == before and not move.runs_slots()
        move.run("deploy")
        assert answers(rig) == before and move.runs_slots()
