"""Set up a site as people do without the kit, and move it in with the installed commands."""

import re
import shlex
import signal
import subprocess
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from io import BytesIO
from itertools import cycle
from tarfile import TarFile
from threading import Event

import httpx

from lab.commands import BIN
from lab.engine import engine
from lab.network import visitor_addresses
from tests.lab.installed import InstalledKit, add_lab_settings
from tests.lab.regulars import regulars
from tests.lab.rig import Rig, wait_until

NAME, SITE, APP = "shop.localhost", "production.py", "shop-site"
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
VISIT = (
    "curl -sk -o /dev/null -w '%{http_code} %header{strict-transport-security}, '"
    " --connect-to ::127.0.0.1:"
)


def put(rig, host, path, text):
    encoded = b64encode(text.encode()).decode()
    rig.run(host, f"mkdir -p $(dirname {path}) && echo {encoded} | base64 -d >{path}")


def start_app(rig, host, jar, command, by="systemd"):
    """Run a JAR from the SSH user's home, in a unit or with nohup."""
    rig.run(host, f"install -d -o admin -m 700 {HOME} {HOME}/uploads && chmod 750 /home/admin")
    archive = BytesIO()
    with TarFile(fileobj=archive, mode="w") as tar:
        tar.add(jar, "shop.jar")
    rig.container(host).put_archive(HOME, archive.getvalue())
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


@dataclass(frozen=True)
class Move:
    """The operator's folder for a site on a lab; nginx runs on the first host."""

    rig: Rig
    kit: InstalledKit

    @classmethod
    def of(cls, rig, folder):
        return cls(rig, InstalledKit(BIN / "session-cluster", folder))

    def init(self, *options, exit_code=0):
        hosts = [
            f"--host={name}=admin@{self.rig.address(name)}" for name in self.rig.members("app")
        ]
        key = f"--ssh-key={self.rig.topology.state}/id_ed25519"
        return self.kit.run("init", *hosts, key, "--add-host-keys", *options, exit_code=exit_code)

    def add_settings(self, *lines):
        add_lab_settings(self.kit, *lines)

    def run(self, command, *data, exit_code=0):
        options = ["-y"] * (command in ("deploy", "rollback", "drain"))
        return self.kit.run(
            command, *options, SITE, *(f"--data={item}" for item in data), exit_code=exit_code
        )

    def go_back(self, output):
        """Run the command that a deploy has printed."""
        printed = re.search(r"To bring it back: session-cluster (.*)", output)
        return self.kit.run(*shlex.split(printed[1]), "-y")

    def kill_deploy_at(self, step, *data):
        command = [
            self.kit.command,
            "deploy",
            "-y",
            "-v",
            SITE,
            *(f"--data={item}" for item in data),
        ]
        with subprocess.Popen(
            command, cwd=self.kit.folder, stderr=subprocess.PIPE, text=True
        ) as deploy:
            assert any(step in line for line in deploy.stderr), f"the deploy ended before {step}"
            deploy.send_signal(signal.SIGKILL)

    def visitors(self):
        known = f"ssh_known_hosts_file={self.kit.folder}/known_hosts"
        return regulars(self.rig, known, inventory=self.kit.folder / SITE)

    @contextmanager
    def requesting(self, path):
        """Request a page again and again, without a session; provide the statuses."""
        statuses, is_over = [], Event()

        def request():
            url = f"https://{self.rig.address('app1')}{path}"
            # The watch doesn't count the errors of one client.
            for source in cycle(
                visitor_addresses(engine().networks.get(self.rig.topology.name), "ipv4")
            ):
                if is_over.wait(0.2):
                    return
                transport = httpx.HTTPTransport(verify=False, local_address=source)
                with httpx.Client(transport=transport, timeout=120) as client:
                    statuses.append(client.get(url, headers={"Host": NAME}).status_code)

        with ThreadPoolExecutor(1) as pool:
            requests = pool.submit(request)
            try:
                yield statuses
            finally:
                is_over.set()
            requests.result()

    def answers(self):
        """Return how the pages answer that are nginx's own business."""
        urls = [f"http://{NAME}/", f"https://{NAME}/compose", f"https://{NAME}/uploads/note.txt"]
        urls.append(f"https://{NAME}{self.rig.page}")
        return self.rig.run("app1", "; ".join(f"{VISIT} {url}" for url in urls))

    def old_files(self):
        """Return the files that were set up by hand, and the sites that nginx reads."""
        files = f"{HOME}/shop.jar /etc/systemd/system/shop.service /etc/nginx/sites-available/shop"
        return self.rig.run(
            "app1", f"sha256sum {files} 2>&1; ls /etc/nginx/sites-enabled | grep -vx {APP}"
        )

    def runs_old_app(self, host="app1"):
        return bool(self.rig.run(host, "ss -Hltn 'sport = :8080'"))

    def runs_slots(self, host="app1"):
        return bool(self.rig.run(host, f"pgrep -u {APP} java 2>/dev/null || true"))
