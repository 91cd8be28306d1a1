"""The project of a reader of the guides: the app `shop`, its builds, and the site's visitors."""

from contextlib import contextmanager
from xml.etree import ElementTree

from tests.lab import releases
from tests.lab.authority import DIRECTORY, Authority
from tests.lab.regulars import regulars

SITE, SETTINGS, DOMAIN = "production.py", "group_data/production.py", "shop.example"
BAIT = "/tmp/open"
LIST_READABLE_FILES = (
    "while sleep 0.2; do find /tmp /opt/shop -type f -size +0 ! -name SHA256SUMS -readable"
    " 2>/dev/null; done"
)


def build(reader, version, make=releases.release):
    """Leave the project as Maven does after building this version."""
    folder = reader.kit.folder
    (folder / "pom.xml").write_text("<project><artifactId>shop</artifactId></project>")
    (folder / "target").mkdir(exist_ok=True)
    for earlier in folder.glob("target/*"):
        earlier.unlink()
    make(folder / f"target/shop-{version}.jar")


def visitors_of(rig, reader):
    known_hosts = f"ssh_known_hosts_file={reader.kit.folder}/known_hosts"
    return regulars(rig, known_hosts, inventory=reader.kit.folder / SITE)


def running_build(rig):
    """Return the file name of the build that is the current release."""
    unpack = "python3 -m zipfile -e /opt/shop/current/app.jar /run/app"
    return rig.run("app1", f"{unpack} && cat /run/app/release.txt && rm -r /run/app")


def failed_checks(reader, *arguments, **environment):
    """Run a verification that must fail, and return the names of the failed checks."""
    reader.kit.run("verify", SITE, *arguments, "--junitxml=report.xml", exit_code=1, **environment)
    cases = ElementTree.parse(reader.kit.folder / "report.xml").iter("testcase")
    return [case.get("name") for case in cases if case.find("failure") is not None]


@contextmanager
def releases_stay_unreadable_for_others(rig):
    """Check that other users can never read a release's files, not even during the upload."""
    # A readable file proves that the watcher works.
    rig.run("app1", f"echo open >{BAIT} && echo '{LIST_READABLE_FILES}' >/run/watch.sh")
    rig.run("app1", "systemd-run -q --unit=watcher --uid=nobody sh /run/watch.sh")
    try:
        yield
    finally:
        rig.run("app1", f"systemctl stop watcher; rm {BAIT} /run/watch.sh")
    seen = rig.run("app1", "journalctl -q -u watcher -o cat | grep -E '^/(tmp|opt)/'")
    assert set(seen.split()) == {BAIT}
    assert rig.run("app1", "stat -c '%U:%G %a' /opt/shop/releases").strip() == "root:shop 750"


def replace_lets_encrypt(rig, reader):
    """Start the lab's authority on the VM, and let the site ask that one for certificates."""
    authority = Authority(rig)
    authority.begin()
    for name in (DOMAIN, f"www.{DOMAIN}"):
        authority.lead(name, "app1")
    ports = {port: ["127.0.0.1"] for port in ("14000", "8053", "8053/udp")}
    reader.add(SETTINGS, f"acme_directory = {DIRECTORY!r}\nfirewall_open = {ports}")


def visit(rig, path, options=""):
    """Return what curl prints for a page of the site with HTTPS."""
    return rig.run("app1", f"curl -sk {options} https://{DOMAIN}{path} 2>&1")
