"""Deploys with the operator's own nginx file, and with files that belong to a release."""

import json
import re

import pytest

from lab import commands
from tests.browser.chromium import chromium
from tests.lab.regulars import regulars
from tests.lab.rig import APP

pytestmark = pytest.mark.light
STICKY = "session_profile=sticky"
SINGLE_PAGE = """server {
    listen 80;
    location /api/ {
        proxy_read_timeout 1s;
        proxy_pass http://image-studio/;
    }
    location / {
        root $image_studio_static;
        add_header Cache-Control no-cache;
        try_files $uri /index.html;
    }
    location /assets/ { root $image_studio_static; }
}
"""
# The page loads its script only when it is needed, as a route of a single-page app does.
INDEX = """<title>%(version)s</title><output></output>
<button id=save>Save</button><button id=show>Show</button>
<script>
say = text => document.querySelector('output').textContent = text
save.onclick = () => fetch('/api/note', {method: 'POST', body: 'a cart'}).then(() => say('saved'))
show.onclick = () => import('/assets/%(version)s.js').then(cart => cart.show())
</script>
"""
CART = (
    "export const show = async () => say('%(version)s: ' + await (await fetch('/api/note')).text())"
)


def release(folder, version):
    """Write a front end, a key and a .env file; return the settings that deploy them."""
    folder = folder / version
    files = {
        "dist/index.html": INDEX,
        f"dist/assets/{version}.js": CART,
        f"dist/assets/price-list-version-{version}.pdf": "a document",
        "dist/.env": "for the build",
        "key.pem": "secret key %(version)s",
        "app.env": 'PAYMENT_KEY="secret first line\nsecret line %(version)s"',
        "site.conf": SINGLE_PAGE,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text % {"version": version})
    return (
        f"nginx_site={folder}/site.conf",
        f"static_folder={folder}/dist",
        f"app_env_file={folder}/app.env",
        f"app_files={json.dumps({'keys/key.pem': f'{folder}/key.pem'})}",
    )


def seen_by_app(rig, state="active"):
    process = rig.slots()[state]["process"]
    key = f"nsenter -t {process} -m runuser -u {APP} cat /etc/{APP}/files/keys/key.pem"
    return rig.run(
        "app1", f"{key}; echo; grep -z ^PAYMENT_KEY= /proc/{process}/environ | tr -d '\\0'"
    )


def click(page, button, expected):
    page.click(button)
    page.wait_for_function(
        "text => document.querySelector('output').textContent == text", arg=expected
    )


def test_single_page_app_works_through_a_release_and_a_rollback(sticky, tmp_path):
    rig, first, second = (
        sticky,
        (STICKY, *release(tmp_path, "a")),
        (STICKY, *release(tmp_path, "b")),
    )
    rig.deploy_well(*first, "restarts=in_place")
    with chromium() as browser, regulars(rig, *first), rig.client() as client:
        old, new = (browser.new_page() for _ in range(2))
        old.goto(f"{rig.url}/cart/7")
        click(old, "#save", "saved")

        output = rig.deploy_well(*second, "watch_seconds=3", flags=["-y", "--diff"]).output
        assert not re.search("secret (key|first|line)", output) and "Watch the release" in output
        click(old, "#show", "a: a cart")
        new.goto(rig.url)
        click(new, "#save", "saved")
        assert new.title() == "b"
        assert client.get("/assets/price-list-version-a.pdf").status_code == 404
        assert "build" not in client.get("/.env").text
        assert seen_by_app(rig) == "secret key b\nPAYMENT_KEY=secret first line\nsecret line b"
        assert seen_by_app(rig, "draining").startswith("secret key a\n")
        assert rig.deploy_well(*second).changed == {}

        rig.deploy_well(*second, script="rollback.py")
        click(new, "#show", "b: a cart")
        new.reload()
        assert new.title() == "a"
        assert seen_by_app(rig) == "secret key a\nPAYMENT_KEY=secret first line\nsecret line a"
    rig.verify_well(*first)
    status = commands.status(rig.topology, *(f"--data={item}" for item in first))
    assert status.exit_code == 0, status.output


def test_rollback_copies_static_files_to_a_load_balancer_that_lacks_them(settled_two, tmp_path):
    rig = settled_two.after_a_deploy()
    first, second = release(tmp_path, "a"), release(tmp_path, "b")

    def titles():
        page = "curl -s http://127.0.0.1/ | head -n 1"
        return {re.search("<title>(.)", rig.run(lb, page))[1] for lb in rig.members("lb")}

    rig.deploy_well(*first)
    rig.deploy_well(*second)
    assert titles() == {"b"}
    versions = f"/var/lib/session-cluster/{APP}/static"
    rig.run("lb2", f"cd {versions} && rm -r $(grep -l '<title>a' */files/index.html | cut -d/ -f1)")
    rig.deploy_well(*second, script="rollback.py")
    assert titles() == {"a"}


def test_new_assets_reach_all_load_balancers_first_and_go_if_the_release_fails(
    settled_two, tmp_path
):
    rig = settled_two.after_a_deploy()
    # The hosts may still have the assets of the other tests' versions.
    first, second = release(tmp_path, "c"), release(tmp_path, "d")
    look = (
        "curl -s http://127.0.0.1/ | grep -o '<title>.' | cut -c 8; for name in c d; do"
        " curl -so /dev/null -w '%{http_code}\\n' http://127.0.0.1/assets/$name.js; done"
    )
    rig.deploy_well(*first)
    failed = rig.deploy(*second, 'journey=[{"get": "/note", "shows": "never there"}]')
    assert failed.exit_code == 1 and "never there" in failed.output
    assert rig.run("lb1", look).split() == ["c", "200", "404"]

    # Before each of its reloads, nginx notes what it has served until then.
    rig.run("lb2", f"cat >/run/look <<'END'\n{{ {look}; }} | xargs >>/run/served\nEND")
    drop_in = "/run/systemd/system/nginx.service.d"
    reload = "ExecReload=\\nExecReload=/bin/sh /run/look\\nExecReload=/usr/sbin/nginx -s reload"
    rig.run("lb2", f"mkdir -p {drop_in}; printf '[Service]\\n{reload}\\n' >{drop_in}/z.conf")
    try:
        rig.deploy_well(*second)
    finally:
        rig.run("lb2", f"rm -r {drop_in}; systemctl daemon-reload")
    served = rig.run("lb2", "sh /run/look; uniq /run/served; rm /run/served /run/look")
    assert served.splitlines() == ["c 200 404", "c 200 200", "d 200 200"]
    assert rig.deploy_well(*second).changed == {}


def test_rejected_file_is_named_with_its_line_and_nothing_changes(cluster, tmp_path):
    data = release(tmp_path, "a")
    site = tmp_path / "a/site.conf"
    site.write_text(SINGLE_PAGE.replace("add_header", "add_heder"))
    before = cluster.started(), cluster.run("lb1", "nginx -T")
    refused = cluster.deploy(*data, f"before_roll=touch {tmp_path}/migrated")
    assert refused.exit_code == 1
    assert f'unknown directive "add_heder" in {site}:9' in refused.output, refused.output
    assert (cluster.started(), cluster.run("lb1", "nginx -T")) == before
    assert not (tmp_path / "migrated").exists()


def test_edit_by_hand_is_announced_and_kept_and_nginx_survives_a_kill(cluster, tmp_path):
    file = f"/etc/nginx/sites-available/{APP}"
    cluster.run("lb1", f"echo '# by hand' >>{file}")
    site = tmp_path / "site.conf"
    site.write_text("server { listen 80; location / { proxy_pass http://image-studio; } }")
    output = cluster.deploy_well(
        f"nginx_site={site}", "maintenance=true", flags=["-y", "--diff"]
    ).output
    assert f"{file} was edited by hand" in output and "proxy_pass ********;" in output
    assert "# by hand" in cluster.run("lb1", f"cat /var/lib/session-cluster/{APP}/edited/{APP}")
    cluster.run("lb1", "systemctl kill -s KILL nginx; systemctl restart nginx")
    with cluster.client() as client:
        assert client.get("/note").status_code == 503
    cluster.deploy_well()
    cluster.serves()
    assert "session-cluster.conf" not in cluster.run("lb1", "ls /etc/nginx/sites-*")
