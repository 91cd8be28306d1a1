"""A patch installs what it can, and names the rest."""

from collections.abc import Iterator

import pytest

from lab.commands import Outcome
from tests.lab.rig import APP, Rig
from tests.lab.updates import TOOLS, without_debians_updates

pytestmark = pytest.mark.light
CLEAN = "rm -f /run/reboot-required; dpkg --purge --force-all lab-a lab-b lab-c lab-d"
FOUR = "for each in a b c d; do build lab-$each 1; done; dpkg -i lab-*_1.deb\n"
ONE_FIX = FOUR + "build lab-a 2; offer fixes Debian-Security lab-a_2.deb"


@pytest.fixture
def rig(deployed: Rig) -> Iterator[Rig]:
    with without_debians_updates(deployed):
        yield deployed
    for host in deployed.members("app"):
        deployed.run(host, CLEAN)


def patch(rig: Rig, exit_code: int, *data: str) -> Outcome:
    outcome = rig.deploy("patch_updates=security", *data, script="patch.py")
    assert outcome.exit_code == exit_code, outcome.output
    return outcome


def versions(rig: Rig, host: str) -> str:
    """Return the versions of the four packages, each with dpkg's letter for its state."""
    return rig.run(host, "dpkg-query -W -f '${Version}${db:Status-Abbrev}' 'lab-?'").strip()


def test_fixes_are_installed_with_their_marks_and_holds_are_named(rig: Rig) -> None:
    rig.run(
        "app1",
        TOOLS + FOUR + "apt-mark auto lab-a; apt-mark hold lab-c\n"
        "for each in a b c d; do build lab-$each 2; done; build lab-a 3\n"
        "offer fixes Debian-Security lab-[abc]_2.deb; offer main Debian lab-a_3.deb lab-d_2.deb",
    )
    assert "(apt-mark showhold): lab-c." in patch(rig, 0).output
    assert versions(rig, "app1") == "3ii 2ii 1hi 1ii"
    assert rig.run("app1", "apt-mark showauto '^lab-'").split() == ["lab-a"]
    again = patch(rig, 0)
    assert again.changed == {} and "lab-c" in again.output and "up to date" not in again.output


def test_dead_source_and_broken_apt_block_nothing_else(rig: Rig) -> None:
    rig.run(
        "app1",
        TOOLS + FOUR + "build lab-a 2; build lab-b 2; build lab-c 2 'Breaks: lab-d'\n"
        "offer fixes Debian-Security lab-[ac]_2.deb; offer gone Debian-Security lab-b_2.deb\n"
        "apt-get update -qq; rm gone/*.deb\n"
        "echo 'deb http://127.0.0.1:9/ a main' >/etc/apt/sources.list.d/lab-dead.list",
    )
    rig.run("app2", TOOLS + ONE_FIX)
    rig.run("redis1", "echo deb >/etc/apt/sources.list.d/lab-broken.list")
    output = patch(rig, 1).output
    assert versions(rig, "app1") == versions(rig, "app2") == "2ii 1ii 1ii 1ii"
    for text in (
        "app1: can't read all package sources (Failed to fetch http://127.0.0.1:9/",
        "app1: apt keeps back lab-c,",
        "app1: still to do: updating lab-b (",
        "redis1: can't find its updates (Malformed",
    ):
        assert text in output
    # With nothing left to install, the run ends with its plan.
    rig.run("app1", "apt-mark hold lab-b")
    refusal = patch(rig, 1).output.partition("pyinfra error")[2]
    assert "showhold): lab-b" in refusal and "keeps back lab-c" in refusal


def test_failing_packages_block_only_the_reboot(rig: Rig) -> None:
    rig.run(
        "app1",
        TOOLS + FOUR + "mkdir -p lab-a_2/DEBIAN lab-b_2/DEBIAN\n"
        "printf '#!/bin/sh\\necho ung\\374ltig; exit 1\\n' >fails; chmod +x fails\n"
        "cp fails lab-a_2/DEBIAN/preinst; cp fails lab-b_2/DEBIAN/postinst\n"
        "for each in a b c; do build lab-$each 2; done; build lab-d 2 'Pre-Depends: lab-c (>= 2)'\n"
        "offer fixes Debian-Security lab-*_2.deb; touch /run/reboot-required",
    )
    rig.run("app2", TOOLS + ONE_FIX)
    output = patch(rig, 1).output
    assert "app1: still to do: updating lab-a; configuring lab-b; a reboot (" in output
    assert (versions(rig, "app1"), versions(rig, "app2")) == ("1ii 2iF 2ii 2ii", "2ii 1ii 1ii 1ii")


def test_replaced_programs_restart_the_site_and_other_services_are_named(rig: Rig) -> None:
    replace = 'file=$(realpath {}); cp -p "$file" "$file.new"; mv "$file.new" "$file"'
    process = "systemctl show -p MainPID --value redis-server lab-other"
    rig.run("redis1", "cp /bin/sleep /opt/other; systemd-run -G -u lab-other /opt/other 600")
    for program in ("/usr/bin/redis-server", "/opt/other"):
        rig.run("redis1", replace.format(program))
    rig.run("app1", replace.format(f"/proc/{rig.started()['app1']}/exe"))
    apps, (redis, other) = rig.started(), rig.run("redis1", process).split()
    output = patch(rig, 0).output
    after = rig.run("redis1", f"{process}; systemctl stop lab-other; rm /opt/other").split()
    assert after[0] != redis and after[1] == other
    assert rig.started().items() & apps.items() == {("app2", apps["app2"])}
    named = [line for line in output.splitlines() if "other services" in line]
    assert "lab-other" in named[-1] and APP not in "".join(named)
    assert "All hosts are up to date" in patch(rig, 0).output
