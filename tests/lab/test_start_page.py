"""A deploy that breaks the start page is undone, whatever has caused it."""

import re

import pytest

from lab import commands
from tests.lab import releases
from tests.lab.regulars import regulars
from tests.lab.rig import APP

pytestmark = pytest.mark.light
STICKY = "session_profile=sticky"
FRONT_END = """server {
    listen 80;
    location /api/ { proxy_pass http://image-studio/; }
    location / { root $image_studio_static; try_files $uri /index.html; }
}
"""
# The light app's faults are on its page /news.
FROM_THE_APP = """server {
    listen 80;
    location = / { proxy_pass http://image-studio/news; }
    location / { proxy_pass http://image-studio; }
}
"""


def write(file, text):
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    return file


def front_end(folder, name, page="index.html"):
    return f"static_folder={write(folder / name / page, name).parent}"


def start_pages(rig):
    return {rig.run(lb, "curl -s http://127.0.0.1/") for lb in rig.members("lb")}


def undone(rig, *data):
    outcome = rig.deploy(*data)
    assert outcome.exit_code == 1 and "The start page failed on lb" in outcome.output, (
        outcome.output
    )
    assert "The start page works again." in outcome.output, outcome.output
    return outcome.output


def test_front_end_and_nginx_site_come_back_on_all_load_balancers(settled_two, tmp_path):
    rig, site = settled_two.after_a_deploy(), write(tmp_path / "site.conf", FRONT_END)
    own, whole = f"nginx_site={site}", front_end(tmp_path, "whole")
    rig.deploy_well(own, whole)

    output = undone(rig, own, front_end(tmp_path, "half", "favicon.ico"))
    assert "before: 200" in output and "after:  500" in output and "Rolled back: " in output
    assert start_pages(rig) == {"whole"}

    site.write_text(FRONT_END.replace("_static;", "_static/dist;"))
    processes = rig.started()
    assert "nginx has its previous server blocks again" in undone(rig, own, whole)
    assert start_pages(rig) == {"whole"} and rig.started() == processes

    # This run fails earlier, and its recovery installs the file.
    broken = releases.light_that_answers_500(tmp_path / "broken.jar")
    output = rig.deploy(own, whole, broken, "smoke_timeout=2").output
    assert "health check failed" in output and start_pages(rig) == {"whole"}, output

    site.write_text(FRONT_END)
    assert rig.deploy_well(own, whole).changed == {}

    rig.run("lb2", f"rm /var/lib/session-cluster/{APP}/static/*/files/index.html")
    command = [commands.BIN / "session-cluster", "status", "--check", commands.LAB_INVENTORY]
    command += [f"--data={each}" for each in (own, whole)]
    status = commands.run_process(list(map(str, command)), commands.lab_environment(rig.topology))
    assert status.returncode == 1 and "lb2: the start page http://" in status.stdout, status.stdout
    verified = commands.verify(rig.topology, own, whole, flags=["-k", "test_host_is_healthy"])
    assert verified.exit_code == 1 and "the start page http://" in verified.output, verified.output


@pytest.mark.parametrize("restarts", ["auto", "in_place"])
def test_release_is_undone_with_its_sessions_unless_it_is_accepted(sticky, tmp_path, restarts):
    rig = sticky
    data = (STICKY, f"nginx_site={write(tmp_path / 'site.conf', FROM_THE_APP)}")
    data += (f"restarts={restarts}",)
    faulty = releases.light_with_fault(tmp_path / "faulty.jar", "404")
    rig.deploy_well(*data)
    before = rig.releases()
    with regulars(rig, *data):
        output = undone(rig, *data, faulty)
    assert rig.releases() == before and start_pages(rig) == {"news"}
    rig.deploy_well(*data, faulty, re.search(r"--data (accept_differences=\w+)", output)[1])
    assert rig.releases() != before
    status = commands.status(rig.topology, *(f"--data={each}" for each in data))
    assert "start page" not in status.output


def test_kits_own_block_comes_back_after_a_first_nginx_site(cluster, tmp_path):
    loop = FROM_THE_APP.replace("proxy_pass http://image-studio/news", "return 301 /")
    output = undone(cluster, f"nginx_site={write(tmp_path / 'site.conf', loop)}")
    assert "after:  a redirect to itself" in output
    assert "session-cluster.conf" not in cluster.run("lb1", "ls /etc/nginx/sites-*")
    cluster.serves()
