"""An adoption whose site answers differently is undone, until the user accepts that."""

import re

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from tests.lab.by_hand import NAME, start_app, start_nginx
from tests.lab.moving import APP, Move
from tests.lab.rig import WORKER, Rig, wait_until
from tests.lab.test_adoption_of_two import COMMAND

pytestmark = pytest.mark.light


@pytest.fixture(scope="module")
def move(tmp_path_factory):
    """Provide a site whose nginx_site has lost the protection of a page."""
    one = Topology(f"session-comparison{WORKER}", "bookworm", {"app": 1}, light=True)
    with Rig(one).running() as rig:
        start_app(rig, "app1", light_jar(one), COMMAND)
        start_nginx(rig, "app1")
        move = Move.of(rig, tmp_path_factory.mktemp("site"))
        move.init("--adopt")
        move.add_settings(f"java_command = {JAVA!r}", f"journey = {JOURNEY}", "watch_seconds = 0")
        site = move.kit.folder / "nginx/production.conf"
        site.write_text(site.read_text().replace("/compose", "/closed"))
        yield move


def test_host_brings_the_old_site_back_if_the_run_is_killed_in_the_comparison(move):
    before = move.old_files(), move.answers()
    move.kill_deploy_at("- Compare the new site")
    assert move.answers() != before[1]
    adopted = f"ls /var/lib/session-cluster/{APP}/adopted"
    wait_until(lambda: "state" not in move.rig.run("app1", adopted).split())
    assert (move.old_files(), move.answers()) == before and not move.runs_slots()


def test_difference_brings_the_old_site_back_until_it_is_accepted(move):
    before = move.old_files(), move.answers()
    output = move.run("deploy", exit_code=1)
    assert "Compares the new site with the old one" in output
    assert re.search(
        rf"OPTIONS https://{NAME}/compose \[\w+\]\s+before: 403.*\s+after:  404", output
    )
    assert "The old site serves as before." in output
    assert (move.old_files(), move.answers()) == before and not move.runs_slots()

    first, *others = re.search(r"--data accept_differences=([\w,]+)", output)[1].split(",")
    output = move.run("deploy", f"accept_differences={','.join(others)}", exit_code=1)
    assert "1 response has changed" in output and f"[{first}]" in output
    output = move.run("deploy", f"accept_differences={','.join([first, *others])}")
    assert f"accepted differences: {len(others) + 1}" in output and move.runs_slots()
