"""Set up a site as people do without the kit: a JAR in a home folder, and nginx."""

import shlex
from base64 import b64encode
from io import BytesIO
from tarfile import TarFile

from tests.lab.rig import wait_until

NAME = "shop.localhost"
HOME = "/home/admin/shop"
CERTIFICATE = f"""
mkdir -p -m 700 /etc/letsencrypt/live/{NAME} && cd /etc/letsencrypt/live/{NAME}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN={NAME} \\
    -addext subjectAltName=DNS:{NAME} -keyout privkey.pem -out fullchain.pem 2>/dev/null
"""
NGINX = f"""%(upstream)s
server {{
    listen 80;
    server_name {NAME};
    return 301 https://$host$request_uri;
}}

server {{
    listen 443 ssl;
    server_name {NAME};
    ssl_certificate /etc/letsencrypt/live/{NAME}/fullchain.pem;
    ssl_certificate_key /etc/letsencrypt/live/{NAME}/privkey.pem;
    add_header Strict-Transport-Security max-age=300;
    location /uploads/ {{ root /var/www; }}
    location /compose {{ deny all; }}  # Only nginx protects it.
    location / {{
        include proxy_params;
        proxy_pass http://%(target)s;
    }}
}}
"""
UNIT = f"""[Service]
User=admin
WorkingDirectory={HOME}
Environment=SHOP_MAIL_KEY=only-in-the-unit
ExecStart=%s
Restart=always
[Install]
WantedBy=multi-user.target
"""


def put(rig, host, path, text):
    encoded = b64encode(text.encode()).decode()
    rig.run(host, f"mkdir -p $(dirname {path}) && echo {encoded} | base64 -d >{path}")


def put_jar(rig, host, jar, folder, name):
    archive = BytesIO()
    with TarFile(fileobj=archive, mode="w") as tar:
        tar.add(jar, name)
    rig.container(host).put_archive(folder, archive.getvalue())


def start_app(rig, host, jar, command, by="systemd"):
    """Run a JAR from the SSH user's home, in a unit or with nohup."""
    rig.run(host, f"install -d -o admin -m 700 {HOME} {HOME}/uploads && chmod 750 /home/admin")
    put_jar(rig, host, jar, HOME, "shop.jar")
    if by == "systemd":
        put(rig, host, "/etc/systemd/system/shop.service", UNIT % command)
        rig.run(host, "systemctl daemon-reload && systemctl enable --quiet --now shop")
    else:
        script = f"cd {HOME}; SHOP_MAIL_KEY=only-in-the-shell nohup {command} >nohup.out 2>&1 &"
        rig.run(
            host,
            f"systemd-run -q --scope --uid admin setsid sh -c {shlex.quote(script)} </dev/null",
        )
    wait_until(lambda: rig.run(host, "ss -Hltn 'sport = :8080'"))


def start_nginx(rig, host, servers=("127.0.0.1:8080",)):
    """Serve the apps over HTTPS; several of them by ip_hash."""
    rig.run(host, "apt-get install -qq --no-install-recommends nginx openssl curl >/dev/null 2>&1")
    rig.run(host, CERTIFICATE)
    put(rig, host, "/var/www/uploads/note.txt", "an upload")
    upstream = f"upstream shop {{ ip_hash; {' '.join(f'server {each};' for each in servers)} }}"
    parts = (
        {"upstream": upstream, "target": "shop"}
        if servers[1:]
        else {"upstream": "", "target": servers[0]}
    )
    put(rig, host, "/etc/nginx/sites-available/shop", NGINX % parts)
    rig.run(
        host, "ln -s ../sites-available/shop /etc/nginx/sites-enabled/ && systemctl restart nginx"
    )
