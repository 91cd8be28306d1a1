"""Start and reload an nginx on loopback."""

import os
import random
import re
import signal
import socket
import subprocess
from contextlib import contextmanager, suppress
from pathlib import Path
from shutil import which

from tenacity import Retrying, retry_if_not_result, stop_after_delay, wait_fixed

from roles.engine.folders import ROOT

# What lb.sh does before a reload. The file `loaded` is a copy of the previous upstream file.
REPLACE_ROUTING = f"""
. "{ROOT}/roles/lb/scripts/parts/routings.sh"
keep() {{ :; }}
outdated_routings=outdated
replace_routing "$(routing_id loaded)" "$(routing_id upstream.conf)"
cp upstream.conf loaded
rm -f announced
"""
# Relative paths start in the folder of this file.
NGINX_CONF = """
daemon off;
pid nginx.pid;
error_log error.log;
worker_rlimit_nofile 8192;
events { worker_connections 4096; }
http {
    server_names_hash_bucket_size 512;
    access_log off;
    client_body_temp_path client_body;
    proxy_temp_path proxy;
    fastcgi_temp_path fastcgi;
    uwsgi_temp_path uwsgi;
    scgi_temp_path scgi;
    include upstream.conf;
    include site.conf;
}
"""


def wait_until(condition) -> None:
    Retrying(retry=retry_if_not_result(bool), stop=stop_after_delay(20), wait=wait_fixed(0.01))(
        condition
    )


def unused_port() -> int:
    """Return a port below those that the kernel assigns by itself."""
    while True:
        port = random.randrange(20_000, 32_000)
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port


@contextmanager
def running_nginx(folder: Path, upstream: str, site: str):
    """Run nginx with these files, but only on loopback and in the folder."""
    site = re.sub(r"listen (?=\d)", "listen 127.0.0.1:", site.replace("/var/log/nginx/", ""))
    (folder / "upstream.conf").write_text(upstream)
    (folder / "loaded").write_text(upstream)
    (folder / "site.conf").write_text(site)
    # Only its owner can read the folder, and root's nginx would switch to another user.
    (folder / "nginx.conf").write_text(("" if os.geteuid() else "user root root;") + NGINX_CONF)
    command = [which("nginx") or "/usr/sbin/nginx", "-p", folder, "-c", folder / "nginx.conf"]
    with subprocess.Popen(command, start_new_session=True) as master:
        try:
            # nginx starts its workers when it listens.
            wait_until(lambda: master.poll() is not None or _workers(master.pid))
            assert master.poll() is None, "nginx did not start"
            yield
        finally:
            with suppress(ProcessLookupError):
                os.killpg(master.pid, signal.SIGKILL)


def reload_nginx(folder: Path) -> None:
    """Reload nginx's files, and wait until the old workers take no more requests."""
    master = int((folder / "nginx.pid").read_text())
    before = _children(master)
    subprocess.run(["sh", "-ec", REPLACE_ROUTING], cwd=folder, check=True)
    os.kill(master, signal.SIGHUP)
    wait_until(lambda: (workers := _workers(master)) and not workers & before)


def _children(master: int) -> set[str]:
    return set(Path(f"/proc/{master}/task/{master}/children").read_text().split())


def _workers(master: int) -> set[str]:
    """Return the workers that take requests. The title of the others says that they shut down."""
    workers = set()
    for child in _children(master):
        with suppress(OSError):
            if Path(f"/proc/{child}/cmdline").read_text().rstrip("\0 ").endswith("worker process"):
                workers.add(child)
    return workers
