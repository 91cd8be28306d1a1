"""Readers follow the guides that ../test_guides.py leaves out.

The first site grows from one VM to three. They have 1 GB each, are behind NAT, and differ from
Debian as Ubuntu does. On the way, its owner meets firewalls, a sudo password, a newer Java and a
shortage of memory. The second site gets a pipeline, and tries each recipe.
"""

import json
import re
import shutil
from dataclasses import replace

import pytest

from lab.certificates import issue
from lab.commands import BIN
from lab.lifecycle import bring_up
from lab.topology import Topology
from tests.lab import releases
from tests.lab.authority import DIRECTORY
from tests.lab.guides import Reader, blocks, missing_lines
from tests.lab.installed import InstalledKit, add_lab_settings, folder_of_lab, init, install
from tests.lab.pipeline import run_github_job
from tests.lab.readers_project import DOMAIN, SETTINGS, SITE, build, replace_lets_encrypt, visit
from tests.lab.regulars import regulars
from tests.lab.rig import ACTIVE_UNIT, APP, CLOUD, Rig, wait_until

pytestmark = pytest.mark.sweep

# Takes memory in small steps until only one JVM is left.
MEMORY_HOG = (
    f"while (`pgrep -c -u {APP} java` > 1 && @taken < 2000) {{"
    " `grep MemAvailable /proc/meminfo` =~ /(\\d+)/; my $free = $1 / 1024;"
    ' push @taken, "x" x (($free > 160 ? 16 : $free > 40) << 20); select $a, $a, $a, 0.1 }'
)


def run(kit, command, *data, **options):
    return kit.run(*command.split(), SITE, *(f"--data={each}" for each in data), **options)


class TestGrowingSite:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        vms = {"cloud": CLOUD, "memory_gb": 1, "like_ubuntu": True, "bare": 1}
        with Rig(Topology("sweep-growing", "trixie", {"app": 2}, **vms)).running() as rig:
            yield rig

    @pytest.fixture
    def kit(self, rig, tmp_path_factory):
        return InstalledKit.installed_in(folder_of_lab(rig, tmp_path_factory))

    def test_init_names_the_ports_that_are_closed_between_hosts(self, rig, tmp_path):
        kit = InstalledKit(BIN / "session-cluster", tmp_path)
        with rig.in_cloud(replace(CLOUD, open_ports=(22,), private_ports=(22,))):
            output = init(kit, rig, "app1", "app2", exit_code=1)
        first, second = rig.address("app1"), rig.address("app2")
        assert f"port 8080 and 18080 from {first} to {second}" in output
        assert f"port 6379 from {second} to {first}" in output
        assert "can't connect to port 80" in output

    def test_kit_with_the_newest_packages_that_it_allows_deploys_to_one_vm(self, rig, kit):
        install(kit.folder.parent, is_pinned=False)
        init(kit, rig, "app1")
        add_lab_settings(kit, 'firewall = "auto"')
        run(kit, "deploy -y")
        rig.serves()

    @pytest.mark.parametrize(
        ("block", "undo"),
        [
            ("ufw logging off && ufw allow 22/tcp && ufw --force enable", "ufw --force reset"),
            (
                "iptables -A INPUT -i lo -j ACCEPT"
                " && iptables -A INPUT -p tcp --dport 22 -j ACCEPT"
                " && iptables -A INPUT -p tcp -j REJECT --reject-with icmp-host-prohibited",
                "iptables -F INPUT",
            ),
        ],
        ids=["ufw", "iptables"],
    )
    def test_printed_command_opens_the_hosts_own_firewall(self, rig, kit, block, undo):
        rig.run("app1", block)
        (command,) = re.findall("run `(.+)` there", run(kit, "deploy -y"))
        assert command.split()[1] == block.split()[0]
        rig.run("app1", command)
        rig.serves()
        rig.run("app1", undo)

    def test_sudo_rs_gets_its_password_for_every_kind_of_command(self, rig, kit):
        rules = "/etc/sudoers.d/admin"
        rig.run("app1", f"echo admin:open sesame | chpasswd && sed -i s/NOPASSWD/PASSWD/ {rules}")
        for command in ("deploy -y", "verify -k test_hosts", "backup"):
            run(kit, command, "sudo_password_from=SUDO", "baseline=true", SUDO="open sesame")
        rig.run("app1", f"sed -i s/PASSWD/NOPASSWD/ {rules}")

    def test_newer_java_is_installed_for_a_jar_that_needs_it(self, rig, kit, tmp_path):
        run(kit, "deploy -y", releases.for_java(tmp_path / "new.jar", 25))
        assert "java-25" in rig.run("app1", f"systemctl show -p ExecStart {ACTIVE_UNIT}")
        run(kit, "verify -k packages")

    def test_second_server_needs_its_private_address_and_open_ports(self, rig, kit, tmp_path):
        kit = replace(kit, folder=shutil.copytree(kit.folder, tmp_path / "site"))
        inventory, private = kit.folder / SITE, rig.address("app2")
        text, public = inventory.read_text(), rig.visible_address("app2")
        inventory.write_text(text.replace("app = [", f"app = [{public!r},"))
        kit.run("host-keys", SITE, "--add")
        assert private in run(kit, "deploy -y", exit_code=1)
        rig.run("app2", f"! test -e /opt/{APP}")

        with_address = (public, {"address": private})
        inventory.write_text(text.replace("app = [", f"app = [{with_address!r},"))
        with rig.in_cloud(replace(CLOUD, private_ports=(22,))):
            assert f"port 6379 from {private} to" in run(kit, "deploy -y", exit_code=1)

    def test_owner_swaps_to_sticky(self, rig, kit):
        Reader(kit).add(SETTINGS, 'session_profile = "sticky"')
        run(kit, "deploy -y")
        run(kit, "drain -y", "allow_session_loss=true")
        assert [slot["store"] for slot in rig.slots().values()] == ["sticky"]

    def test_release_without_room_for_a_second_jvm_keeps_requests_and_sessions(self, rig, kit):
        with regulars(rig):
            spare = "awk '/MemAvailable/ { print $2 - 200 * 1024 }' /proc/meminfo"
            rig.run("app1", f"head -c $({spare})K /dev/zero >/run/ballast")
            assert "MB of memory" in run(kit, "deploy -y", "release_label=small")
        rig.run("app1", "rm /run/ballast")

    def test_host_that_runs_short_of_memory_stops_the_draining_slot(self, rig, kit):
        run(kit, "deploy -y", "restarts=side_by_side", "linger=1h")
        slots = rig.slots()
        assert slots.keys() == {"active", "draining"}
        rig.run("app1", f"perl -e '{MEMORY_HOG}'")
        wait_until(lambda: rig.slots() == {"active": slots["active"]})
        rig.run("app1", "journalctl | grep 'stops, because the host is short of memory'")
        run(kit, "deploy -y")

    def test_guide_adds_a_second_server_and_swaps_to_redis(self, rig, kit):
        reader = Reader.on(rig, kit)
        with regulars(rig, inventory=kit.folder / SITE):
            reader.follow("growing#A second server")
            # With 1 GB, a few MB decide whether `auto` would leave a slot draining.
            run(kit, "deploy -y", "release_label=lingering", "linger=1h", "restarts=side_by_side")
            reader.follow("releases#End the draining")
            reader.follow("sessions#Swap to `clustered`")
        assert [list(rig.slots(name)) for name in ("app1", "app2")] == [["active"], ["active"]]

    def test_verification_shows_one_session_on_both_servers(self, rig, kit):
        names = ("lb1", "app1", "app2", "redis1")
        output = Reader.on(rig, kit).follow("journey#Verify a site", unnamed_hosts=names)
        assert f"{rig.visible_address('app1')} and {rig.visible_address('app2')}" in output
        assert 'failures="0"' in (kit.folder / "report.xml").read_text()

    def test_guide_adds_a_third_vm_and_deploys_while_it_is_down(self, rig, kit):
        grown = Rig(replace(rig.topology, counts={"app": 3}))
        bring_up(grown.topology)
        reader = Reader.on(grown, kit)
        reader.follow("growing#Survive the loss of a VM")
        run(kit, "verify -k redis_hosts")
        grown.container("app3").kill()
        reader.follow("operating#A host is down")
        grown.serves()


class TestSiteWithPipelineAndRecipes:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig(Topology("sweep-recipes", "bookworm", {"app": 1})).running() as rig:
            yield rig

    @pytest.fixture
    def owner(self, rig, tmp_path_factory):
        kit = InstalledKit(BIN / "session-cluster", folder_of_lab(rig, tmp_path_factory))
        return Reader.on(rig, kit)

    @pytest.fixture
    def reader(self, owner):
        """Provide the owner for one recipe, which replaces the previous one's settings."""
        settings = owner.kit.folder / SETTINGS
        without_recipe = settings.read_text()
        yield owner
        settings.write_text(without_recipe)

    def address_in_log(self, rig, source, forwarded):
        header = f"-H 'X-Forwarded-For: {forwarded}'"
        visit(rig, f"/from-{source}", f"{header} --interface {source} --connect-to ::127.0.0.1:")
        search = f"grep -F /from-{source} /var/log/nginx/shop.access.json.log"
        wait_until(lambda: rig.run("app1", search))
        return json.loads(rig.run("app1", search))["client"]

    def test_site_is_deployed(self, rig, owner):
        build(owner, "1.0")
        owner.follow("getting-started#2. Describe the site")
        add_lab_settings(owner.kit, 'firewall = "auto"')
        run(owner.kit, "deploy -y")
        rig.serves()

    def test_pipeline_deploys_and_reports(self, rig, owner, tmp_path):
        checkout = shutil.copytree(owner.kit.folder, tmp_path / "checkout")
        output = run_github_job(rig, checkout)
        shown = dict(blocks("growing#Deploy from a pipeline"))["text"]
        assert missing_lines(shown.splitlines(), output) == []
        assert 'failures="0"' in (checkout / "verification.xml").read_text()

    def test_vm_trusts_the_labs_certificate_authority(self, rig, owner):
        replace_lets_encrypt(rig, owner)
        wait_until(lambda: rig.run("app1", f"curl -sf {DIRECTORY}"), 30)

    def test_front_end_is_served_next_to_the_api(self, rig, reader):
        reader.add("frontend/dist/index.html", "the front end")
        reader.follow("nginx#A front end with an API")
        assert "the front end" in visit(rig, "/cart/7")
        assert "<form" in visit(rig, "/api/image")
        assert "<form" in visit(rig, "/api/", "--location")
        assert "403 Forbidden" in visit(rig, "/api/admin/")

    def test_www_is_redirected_to_one_name(self, rig, reader):
        reader.follow("nginx#Redirect `www` to one name")
        for scheme in ("http", "https"):
            answer = rig.run("app1", f"curl -skv {scheme}://www.{DOMAIN}/image?a=1 2>&1").lower()
            assert f"location: https://{DOMAIN}/image?a=1" in answer
        assert "issuer: cn=pebble" in answer and "<form" in visit(rig, "/image")

    def test_visitors_behind_a_cdn_keep_their_own_addresses(self, rig, reader):
        issued, private = issue(rig.topology, names=(DOMAIN,)), reader.kit.folder / "private"
        private.mkdir(exist_ok=True)
        shutil.copy(issued.certificate, private / "origin.pem")
        shutil.copy(issued.key, private / "origin.key")
        reader.names["198.51.100.0/24"] = "127.0.0.2/32"
        reader.follow("growing#A CDN in front")
        assert (
            self.address_in_log(rig, "127.0.0.2", forwarded="192.0.2.9, 192.0.2.7") == "192.0.2.7"
        )
        assert self.address_in_log(rig, "127.0.0.3", forwarded="192.0.2.7") == "127.0.0.3"
