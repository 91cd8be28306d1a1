"""find_updates.sh with the real apt, whose state and sources are in a temporary folder."""

import os
import subprocess
from hashlib import sha256

import pytest

from session_cluster.commands.patch.facts import read_updates
from tests.unit.doubles.shell_scripts import text_of_script

pytestmark = pytest.mark.thorough

DEBIAN, UBUNTU = "Label: Debian-Security", "Label: Ubuntu\nSuite: noble-security"
ESM, MAIN = "Label: UbuntuESM\nSuite: noble-infra-security", "Label: Ubuntu\nSuite: noble-updates"
PIN = "Package: {}\nPin: version 1\nPin-Priority: 1001\n"
PHASED = "Phased-Update-Percentage: 0"


def stanza(package):
    """Return the record for "NAME[:ARCHITECTURE] VERSION [FIELD]"."""
    name, version, *field = package.split(" ", 2)
    name, _, architecture = name.partition(":")
    lines = [f"Package: {name}", f"Version: {version}", f"Architecture: {architecture or 'amd64'}"]
    return "\n".join([*lines, "Multi-Arch: same", "Maintainer: a", "Description: a", *field, ""])


class Apt:
    """The packages and sources of a host."""

    def __init__(self, root):
        self.root = root
        for folder in ("apt.conf.d", "preferences.d", "sources.list.d"):
            (root / "etc/apt" / folder).mkdir(parents=True)
        for folder in ("lib/apt/lists/partial", "cache/apt/archives/partial", "lib/dpkg"):
            (root / "var" / folder).mkdir(parents=True)
        (root / "apt.conf").write_text(
            f'Dir "{root}"; Dir::State::status "{root}/var/lib/dpkg/status";\n'
            'APT::Architecture "amd64"; APT::Architectures { "amd64"; "i386"; };\n'
            'APT::Get::Never-Include-Phased-Updates "true"; APT::Sandbox::User "root";\n'
        )

    def has(self, *packages, status="install ok installed"):
        with (self.root / "var/lib/dpkg/status").open("a") as file:
            file.writelines(f"{stanza(each)}Status: {status}\n\n" for each in packages)

    def source(self, name, line):
        (self.root / f"etc/apt/sources.list.d/{name}.list").write_text(f"{line}\n")

    def offers(self, release, *packages):
        folder = self.root / sha256(release.encode()).hexdigest()[:8]
        folder.mkdir()
        index = "".join(f"{stanza(each)}Filename: a.deb\nSize: 1\n\n" for each in packages)
        (folder / "Packages").write_text(index)
        (folder / "Release").write_text(
            f"{release}\nDate: Thu, 01 Jan 2015 00:00:00 UTC\n"
            f"SHA256:\n {sha256(index.encode()).hexdigest()} {len(index)} Packages\n"
        )
        self.source(folder.name, f"deb [trusted=yes] file:{folder} ./")

    def find(self, only="all"):
        variables = {"patch_updates": only, "lock_timeout": "300", "refreshes": "yes", "roles": ""}
        variables |= {"state": str(self.root), "redis_server": "redis-server", "app_name": "shop"}
        environment = {
            "PATH": f"{self.root}:{os.environ['PATH']}",
            "APT_CONFIG": str(self.root / "apt.conf"),
            "DPKG_ADMINDIR": str(self.root / "var/lib/dpkg"),
            "LANG": "C.UTF-8",
            "LANGUAGE": "de",
        }
        script = ["sh", "-c", text_of_script("find_updates", variables)]
        ended = subprocess.run(script, env=environment, capture_output=True, check=True)
        return read_updates(ended.stdout.decode().splitlines())


@pytest.fixture
def apt(tmp_path):
    return Apt(tmp_path)


@pytest.mark.parametrize("source", [DEBIAN, UBUNTU, ESM], ids=["debian", "ubuntu", "esm"])
def test_fix_is_found_although_another_source_has_a_newer_version(apt, source):
    apt.has("ssl 1", "ssl:i386 1", "fixed 2", "a-security-tool 1", "slow 1")
    apt.offers(source, "ssl 2", "ssl:i386 2", "fixed 2", "slow 2")
    apt.offers(MAIN, "ssl 3", "ssl:i386 3", "fixed 3", "a-security-tool 2", f"slow 3 {PHASED}")
    assert sorted(apt.find("security").packages) == ["slow", "ssl", "ssl:i386"]


def test_plan_has_the_updates_that_a_fix_needs(apt):
    apt.has("fix 1", "redis-server 5:7.0.1", "other 1")
    apt.offers(DEBIAN, "fix 2 Depends: redis-server (>= 5:8), new", "new 1")
    apt.offers(MAIN, "redis-server 5:8.0.2", "other 2")
    found = apt.find("security")
    assert (sorted(found.packages), found.redis_version) == (["fix", "redis-server"], "8.0")


@pytest.mark.parametrize("only", ["all", "security"])
def test_every_update_that_is_left_out_has_its_reason(apt, only):
    apt.has("free 1", "pin 1", "breaks 1", "victim 1", "lacks 1", "after-hold 1", "after-pin 1")
    apt.has("hold 1", status="hold ok installed")
    apt.offers(
        DEBIAN,
        *("free 2", "hold 2", "pin 2", "breaks 2 Breaks: victim", "lacks 2 Depends: nothing"),
        *("after-hold 2 Depends: hold (>= 2)", "after-pin 2 Depends: pin (>= 2)", "victim 1"),
    )
    apt.offers("Suite: backports\nNotAutomatic: yes\nButAutomaticUpgrades: yes", "victim 2")
    (apt.root / "etc/apt/preferences.d/pin").write_text(PIN.format("pin"))
    found = apt.find(only)
    assert found.packages == ("free",)
    assert sorted(found.on_hold) == ["after-hold", "hold"]
    assert sorted(found.pinned) == ["after-pin", "pin"]
    assert sorted(found.kept_back) == ["breaks", "lacks"]


def test_pin_causes_no_downgrade(apt):
    apt.has("ssl 2", "free 1")
    apt.offers(MAIN, "ssl 1", "free 2")
    (apt.root / "etc/apt/preferences").write_text(PIN.format("ssl"))
    assert apt.find().packages == ("free",)


def test_phased_update_waits(apt):
    apt.has("slow 1")
    apt.offers(MAIN, f"slow 2 {PHASED}")
    found = apt.find()
    assert (found.packages, found.phased, found.kept_back) == ((), ("slow",), ())
    assert apt.find("security").lacks_security_source


def test_dead_source_hides_no_other(apt):
    apt.has("ssl 1")
    apt.offers(DEBIAN, "ssl 2")
    apt.source("dead", f"deb [trusted=yes] file:{apt.root}/gone ./")
    found = apt.find("security")
    assert found.packages == ("ssl",) and "/gone" in " ".join(found.source_errors)


def test_half_installed_package_is_work(apt):
    apt.has("nginx 1", status="install ok half-configured")
    found = apt.find()
    assert found.half_installed == ("nginx",) and found.replaces("lb")


@pytest.mark.parametrize("only", ["all", "security"])
def test_host_with_broken_apt_is_neither_up_to_date_nor_due(apt, only):
    apt.has("ssl 1")
    apt.source("broken", "deb")
    found = apt.find(only)
    assert "Malformed" in found.errors[0] and not found.is_up_to_date and not found.is_due


def test_errors_have_no_password_and_no_other_encoding(apt):
    fails = r"printf 'E: Failed to fetch http://a:sec@ret@b/ ung\374ltig\n'; exit 100"
    (apt.root / "apt-get").write_text(f"#!/bin/sh\n{fails}\n")
    (apt.root / "apt-get").chmod(0o755)
    apt.has("ssl 1")
    assert apt.find().errors == ("E: Failed to fetch http://b/ ungltig",)
