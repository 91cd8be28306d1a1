"""Lets released versions of the kit deploy the sample sites to a lab, and stores their files.

python -m tests.samples.collect_sites NAME...
"""

import json
import shlex
import subprocess
import sys
from base64 import b64decode
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory
from time import time

from PIL import Image

from lab.topology import Topology
from session_cluster.shared.cluster.paths import Paths
from tests.lab.authority import Authority
from tests.lab.earlier_kits import CLUSTERED, Site
from tests.lab.rig import Rig
from tests.samples.sites import APP, NAME, SESSION_SUMS, SITES

PATHS = Paths(APP)
STORED = (
    f"etc/{APP} opt/{APP} usr/share/{APP} var/lib/session-cluster var/log/session-cluster "
    f"etc/systemd/system/{APP}* etc/systemd/system/session-cluster* etc/systemd/system/*.service.d "
    f"etc/nginx/conf.d etc/nginx/session-cluster etc/nginx/sites-*/{APP} etc/letsencrypt/*/ "
    "etc/redis var/lib/redis"
)
# These are large, and contain no state.
PROGRAMS = ("*.jar", "*.jsa", "*.py")
# Gives each session the timeout -1, as setMaxInactiveInterval would, so that no sample expires.
ENDLESS = r"""
for _, key in ipairs(redis.call('KEYS', 'spring:session:sessions:*')) do
    local timeout = redis.call('HGET', key, 'maxInactiveInterval')
    if timeout then
        redis.call('HSET', key, 'maxInactiveInterval', timeout:sub(1, -5) .. ('\255'):rep(4))
    end
    redis.call('PERSIST', key)
end
"""


def collect(sample, folder):
    counts = {"lb": 1, "app": 1, "redis": sample.redis_hosts}
    name = f"sample-{sample.commit}"
    with Rig(Topology(name, "bookworm", counts, light=not sample.has_spring)).running() as rig:
        site = Site.of(rig, sample.commit, folder)
        settings = [f"app_name={APP}", CLUSTERED]
        for key, value in sample.settings.items():
            settings.append(f"{key}={value if isinstance(value, str) else json.dumps(value)}")
        if sample.settings.get("tls") == "acme":
            Authority(rig).begin()
            Authority(rig).lead(NAME, "lb1")
            settings.append("firewall=off")
        releases = []
        for jar in ("1.jar", "2.jar"):
            site.run_earlier("deploy.py", site.release(jar), *settings, *_no_wait(site))
            releases.append(rig.run("app1", f"basename $(readlink {PATHS.current})").strip())
        observed = {
            "time": int(time()),
            "addresses": {host.name: rig.address(host.name) for host in rig.topology.hosts},
            "releases": releases,
            "certificate": _served_certificate(rig) if "tls" in sample.settings else None,
            "sessions": _create_sessions(rig, sample),
        }
        sample.folder.mkdir(parents=True, exist_ok=True)
        (sample.folder / "observed.json").write_text(json.dumps(observed, indent=2) + "\n")
        if sample.backup_name:
            _back_up(site, sample, settings, folder / "backups")
        for host in ("lb1", "app1", "redis1"):
            (sample.folder / f"{host}.tar.gz").write_bytes(_files_of(rig, host))


def _no_wait(site):
    """Return the settings that let a version restart the only server, and skip its watch."""
    known = "".join(path.read_text() for path in site.earlier_kit.glob("group_data/*.py"))
    wanted = ("allow_downtime=true", "watch_seconds=0")
    return [each for each in wanted if f"\n{each.partition('=')[0]} " in known]


def _served_certificate(rig):
    shown = f"openssl s_client -connect 127.0.0.1:443 -servername {NAME} </dev/null 2>/dev/null"
    return rig.run("lb1", f"{shown} | openssl x509")


def _create_sessions(rig, sample):
    url = f"https://{NAME}" if "tls" in sample.settings else f"http://{NAME}"
    client = ["curl", "-sfk", "--noproxy", "*", "--connect-to", f"::{rig.address('lb1')}:"]
    upload = ["-F", "image=@-;filename=a.png", f"{url}/image"]
    request = upload if sample.has_spring else ["-d", "a note", f"{url}/note"]
    for size in (1, 2, 3):
        Image.new("RGB", (size, size)).save(picture := BytesIO(), "PNG")
        subprocess.run([*client, *request], input=picture.getvalue(), check=True)
    tls = "--tls --insecure -p 6380" if "redis_tls" in sample.settings else ""
    redis = f"REDISCLI_AUTH=$(cat {PATHS.redis_admin_password_file}) redis-cli {tls}"
    rig.run("redis1", f"{redis} eval {shlex.quote(ENDLESS)} 0")
    sessions = rig.run("redis1", f"{redis} eval {shlex.quote(SESSION_SUMS)} 0").strip().splitlines()
    assert len(sessions) >= 3, sessions
    return sorted(sessions)


def _back_up(site, sample, settings, folder):
    if key := sample.backup_key:
        key.unlink(missing_ok=True)
        subprocess.run(["age-keygen", "-o", key], check=True)
        subprocess.run(["age-keygen", "-y", "-o", folder.with_name("public"), key], check=True)
        settings = [*settings, f"backup_public_key={folder.with_name('public')}"]
    site.run_earlier("backup.py", site.release("2.jar"), f"backup_folder={folder}", *settings)
    (file,) = folder.glob("[!.]*.tar*")
    (sample.folder / sample.backup_name).write_bytes(file.read_bytes())


def _files_of(rig, host):
    left_out = " ".join(f"--exclude='{pattern}'" for pattern in PROGRAMS)
    return b64decode(rig.run(host, f"cd / && tar -cz {left_out} $(ls -d {STORED} 2>&-) | base64"))


if __name__ == "__main__":
    for wanted in sys.argv[1:]:
        with TemporaryDirectory() as temporary:
            collect({each.name: each for each in SITES}[wanted], Path(temporary))
