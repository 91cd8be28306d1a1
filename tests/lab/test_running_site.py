"""A VM that already serves a site with the app's name, set up by hand; in this order."""

import pytest

from lab.commands import BIN
from lab.light import JAVA, light_jar
from lab.topology import Topology
from tests.lab.installed import InstalledKit
from tests.lab.rig import WORKER, Rig, wait_until

pytestmark = pytest.mark.light
NAME = "shop.localhost"
BY_HAND = f"""
apt-get install -qq --no-install-recommends nginx redis-server openssl >/dev/null 2>&1
systemctl start nginx redis-server
useradd --system --home /opt/shop --shell /usr/sbin/nologin shop
install -d -o shop /opt/shop /etc/shop /var/lib/shop
echo 'a JAR' >/opt/shop/shop.jar
echo 'SERVER_PORT=8080' >/etc/shop/shop.env
cat >/etc/systemd/system/shop.service <<END
[Service]
User=shop
Environment=SERVER_ADDRESS=127.0.0.1
EnvironmentFile=/etc/shop/shop.env
ExecStart={JAVA} -jar /opt/shop/shop.jar
END
systemctl start shop
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={NAME} \\
    -keyout /etc/ssl/shop.key -out /etc/ssl/shop.pem 2>/dev/null
cat >/etc/nginx/sites-available/shop <<END
server {{
    listen 80;
    listen 443 ssl;
    server_name {NAME};
    ssl_certificate /etc/ssl/shop.pem;
    ssl_certificate_key /etc/ssl/shop.key;
    location /admin {{ deny all; }}
    location / {{ proxy_pass http://127.0.0.1:8080; }}
}}
END
ln -s ../sites-available/shop /etc/nginx/sites-enabled/
systemctl reload nginx
"""
VISIT = f"curl -sk -o /dev/null -w '%{{http_code}} ' --resolve {NAME}:443:127.0.0.1 https://{NAME}"
# The site's answers, process, Redis, user and files.
SITE = f"""
{VISIT}/note; {VISIT}/admin
systemctl show -p MainPID shop; redis-cli ping; getent passwd shop
find /opt/shop /etc/shop /var/lib/shop /etc/*/*/shop /etc/*/*/shop.service /etc/redis/redis.conf \\
    -printf '%p %u %m %C@\\n'
"""
NEXT_TO_IT = ("app_name=store", "app_port=8081", 'server_names=["store.localhost"]')
STICKY = "session_profile=sticky"


@pytest.fixture(scope="module")
def rig():
    with Rig(
        Topology(f"session-site{WORKER}", "bookworm", {"app": 1}, light=True)
    ).running() as rig:
        rig.run("app1", f"set -e\n{BY_HAND}")
        wait_until(lambda: rig.run("app1", SITE).startswith("200 403 "))
        yield rig


@pytest.fixture(autouse=True)
def _site_is_unchanged(rig):
    before = rig.run("app1", SITE)
    yield
    assert rig.run("app1", SITE) == before


@pytest.fixture
def kit(tmp_path):
    return InstalledKit(BIN / "session-cluster", tmp_path)


def login(rig):
    return [f"--ssh-key={rig.topology.state}/id_ed25519", "--ssh-user=admin"]


@pytest.mark.core
def test_init_and_deploy_name_all_obstacles_and_leave_nothing_behind(rig, kit):
    before, address = rig.files(), rig.address("app1")
    site = [f"--jar={light_jar(rig.topology)}", "--name=shop", f"--domain={NAME}"]
    hosts = [f"--host={address}", f"--redis={address}", *login(rig), "--add-host-keys"]
    for output in (
        kit.run("init", *site, *hosts, exit_code=1),
        kit.run("deploy", "-y", "production.py", exit_code=1),
    ):
        assert "/etc/systemd/system/shop.service, /etc/shop/shop.env, " in output
        assert "/var/lib/shop, the user shop, /etc/nginx/sites-available/shop" in output
        assert "port 8080 is in use by java (shop.service)" in output
        assert f"has the name {NAME} at port 80" in output
        # The app hasn't stored a session yet.
        assert "a Redis that the kit has not set up, which a Java app there may need" in output
    assert rig.files() == before


def test_retire_leaves_the_site_alone(rig, kit):
    known_hosts = f"--data=ssh_known_hosts_file={rig.topology.state}/known_hosts"
    host = [rig.address("app1"), *login(rig), known_hosts, "--sudo"]
    output = kit.run("retire", "-y", *host, "--data=app_name=shop", exit_code=1)
    assert "nothing of shop that can be removed" in output


def test_advice_leads_to_a_deploy_next_to_it_also_after_an_interruption(rig):
    failed = rig.deploy(*NEXT_TO_IT, STICKY, "before_roll=kill -KILL $PPID")
    assert failed.exit_code != 0
    rig.run("app1", "id store && test -d /opt/store/releases && ! test -e /etc/store")
    rig.deploy_well(*NEXT_TO_IT, STICKY)
    rig.run("app1", "curl -fs -H 'Host: store.localhost' http://127.0.0.1/note")


@pytest.mark.parametrize("script", ["deploy.py", "drain.py", "patch.py"])
def test_no_command_replaces_a_unit_that_was_written_after_a_deploy(rig, script):
    unit, text = "/etc/systemd/system/store.service", "[Service]\nExecStart=/bin/sleep 1"
    rig.run("app1", f"mv {unit} /root/unit && echo '{text}' >{unit}")
    try:
        refused = rig.deploy(*NEXT_TO_IT, STICKY, script=script)
        assert refused.exit_code == 1 and f"has not made: {unit}." in refused.output
        assert rig.run("app1", f"cat {unit}").strip() == text
    finally:
        rig.run("app1", f"mv /root/unit {unit}")
