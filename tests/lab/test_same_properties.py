"""The same JAR has the same properties with `java -jar` and under the kit, except as documented."""

import json
import re
import tarfile
from fnmatch import fnmatch
from io import BytesIO
from shutil import copy
from zipfile import ZipFile

import pytest

from lab.commands import BIN
from lab.topology import PROJECT, Topology
from roles.app.spring import canonical
from tests.lab.installed import InstalledKit, add_lab_settings
from tests.lab.rig import JAR_BOOT4, WORKER, Rig, wait_until

OWN = {
    "server.servlet.session.timeout": "8h",
    "spring.session.timeout": "8h",
    "spring.servlet.multipart.max-file-size": "50MB",
    "spring.servlet.multipart.max-request-size": "200MB",
    "server.forward-headers-strategy": "framework",
    "server.servlet.session.cookie.same-site": "strict",
    "management.endpoints.web.exposure.include": "health,env",
    "management.endpoint.env.show-values": "always",
}
PLAIN_PORT = 7000


@pytest.fixture
def rig():
    with Rig(
        Topology(f"session-properties{WORKER}", "bookworm", {"app": 1}, memory_gb=4)
    ).running() as rig:
        yield rig


def documented():
    page = (PROJECT / "docs/apps.md").read_text(encoding="utf-8")
    section = page.partition("### What differs from `java -jar`")[2].partition("\n#")[0]
    first_cells = " ".join(re.findall(r"(?m)^\|(.*?)\|", section))
    return [canonical(name) for name in re.findall("`(.*?)`", first_cells)]


def effective_properties(rig, url):
    """Return each property's value and source, as Spring itself reports them."""
    sources = json.loads(rig.run("app1", f"curl -sf {url}/actuator/env"))["propertySources"]
    return {
        canonical(name): (json.dumps(found["value"]).strip('"'), source["name"])
        for source in reversed(sources)
        for name, found in source["properties"].items()
        # Java sets it with the first picture, which only the kit's test visitor uploads.
        if name != "sun.font.fontmanager"
    }


def without_the_kit(rig, jar):
    rig.container("app1").put_archive("/srv", archive_of(jar))
    options = f"--server.port={PLAIN_PORT} --spring.profiles.active=prod"
    rig.run(
        "app1",
        f"systemd-run --unit=plain java -XX:TieredStopAtLevel=1 -jar /srv/{jar.name} {options}",
    )
    url = f"http://127.0.0.1:{PLAIN_PORT}"
    wait_until(lambda: effective_properties(rig, url))
    found = effective_properties(rig, url)
    rig.run("app1", "systemctl stop plain")
    return found


def archive_of(file):
    content = BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        archive.add(file, file.name)
    return content.getvalue()


def test_each_difference_is_documented_and_each_override_is_named_once(rig, tmp_path):
    jar = copy(PROJECT / JAR_BOOT4, tmp_path / "image-studio.jar")
    with ZipFile(jar, "a") as archive:
        lines = [*(f"{name}={value}" for name, value in OWN.items()), "server.shutdown=immediate"]
        archive.writestr("BOOT-INF/classes/config/application-prod.properties", "\n".join(lines))
    plain = without_the_kit(rig, jar)
    kit = InstalledKit(BIN / "session-cluster", tmp_path)
    login = [f"--host=admin@{rig.address('app1')}", f"--ssh-key={rig.topology.state}/id_ed25519"]
    kit.run("init", *login, "--add-host-keys", "--domain=shop.localhost", "--tls=self_signed")
    add_lab_settings(kit)
    named, overridden = [], set()
    for profile in ("clustered", "sticky"):
        plan = kit.run("deploy", "-y", "production.py", f"--data=session_profile={profile}")
        named += map(canonical, re.findall(r"The app gets .* for (\S+) \(", plan))
        deployed = effective_properties(rig, rig.app_url("app1"))
        differing = {
            name
            for name in plain | deployed
            if plain.get(name, ())[:1] != deployed.get(name, ())[:1]
        }
        assert {
            name for name in differing if not any(fnmatch(name, each) for each in documented())
        } == set()
        assert {name: deployed[canonical(name)][0] for name in OWN} == OWN
        overridden |= {name for name in differing & plain.keys() if "class path" in plain[name][1]}
    # The JAR itself takes Redis's host from the kit's variable.
    assert sorted(named) == sorted(overridden - {canonical("spring.data.redis.host")})
    assert canonical("server.shutdown") in named
