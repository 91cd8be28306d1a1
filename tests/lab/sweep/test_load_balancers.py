"""What operators bring to two load balancers: their own nginx file, and certificates.

The first site serves a single-page app from its own nginx file, through releases and rollbacks.
The second gets its certificates from an ACME authority, then from another tool on its hosts, and
finally names them in its own nginx file.
"""

import json
import re

import pytest
from cryptography import x509

from lab import commands
from lab.certificates import NAMES, issue
from lab.topology import STATE
from session_cluster.shared.cluster.paths import Paths
from tests.advice import settings_in
from tests.browser.chromium import chromium
from tests.lab.authority import DIRECTORY, Authority
from tests.lab.operating import assert_refused, meanwhile, served_certificate, status_rows
from tests.lab.regulars import regulars
from tests.lab.rig import APP, ROLLOUT, STICKY, Rig, wait_until
from tests.lab.single_page import SINGLE_PAGE, click, seen_by_app, write_release
from tests.lab.watched import unnoticed_at

pytestmark = pytest.mark.sweep
LBS = ["lb1", "lb2"]
OWN_FILE_LAB = "sweep-own-nginx"
# Prints the version of the page, and the status of the assets of the versions c and d.
LOOK = (
    "curl -s http://127.0.0.1/ | grep -o '<title>.' | cut -c 8; for name in c d; do"
    " curl -so /dev/null -w '%{http_code}\\n' http://127.0.0.1/assets/$name.js; done"
)


def release(version):
    return write_release(STATE / OWN_FILE_LAB, version)


def roll_back_with_secrets(rig, data):
    """Each release has its own secrets, which return only if the operator accepts that."""
    refusal = rig.deploy(*data, script="rollback.py").output
    accepted = settings_in(refusal, "all the same, add")["accept_differences"]
    rig.deploy_well(*data, f"accept_differences={accepted}", script="rollback.py")


class TestOwnNginxFile:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of(OWN_FILE_LAB, "trixie", lbs=2, servers=1, light=True).running() as rig:
            yield rig

    def test_site_starts_with_the_kits_file(self, rig):
        rig.deploy_well()
        rig.serves()

    def test_rejected_file_is_named_with_its_line_and_nothing_changes(self, rig, tmp_path):
        data, site = write_release(tmp_path, "a"), tmp_path / "a/site.conf"
        site.write_text(SINGLE_PAGE.replace("add_header", "add_heder"))
        before = rig.started(), rig.run("lb1", "nginx -T 2>/dev/null")
        outcome = rig.deploy(*data, f"before_roll=touch {tmp_path}/migrated")
        assert_refused(outcome, "add_heder", f"{site}:9")
        assert (rig.started(), rig.run("lb1", "nginx -T 2>/dev/null")) == before
        assert not (tmp_path / "migrated").exists()

    def test_own_file_replaces_an_edit_by_hand_which_is_kept(self, rig):
        rig.run("lb1", f"echo '# by hand' >>/etc/nginx/sites-available/{APP}")
        output = rig.deploy_well(*release("c"), flags=["-y", "--diff"]).output
        assert "edited by hand" in output and "proxy_pass ********;" in output
        assert "# by hand" in rig.run("lb1", f"cat {Paths(APP).state}/edited/{APP}")

    def test_assets_of_a_failed_release_go(self, rig):
        journey = 'journey=[{"get": "/note", "shows": "never there"}]'
        assert_refused(rig.deploy(*release("d"), journey), "never there")
        assert rig.run("lb1", LOOK).split() == ["c", "200", "404"]

    def test_new_assets_reach_a_load_balancer_before_the_new_page(self, rig):
        # Before each of its reloads, nginx notes what it has served until then.
        rig.run("lb2", f"cat >/run/look <<'END'\n{{ {LOOK}; }} | xargs >>/run/served\nEND")
        folder = "/run/systemd/system/nginx.service.d"
        reload = "ExecReload=\nExecReload=/bin/sh /run/look\nExecReload=/usr/sbin/nginx -s reload"
        add = f"mkdir -p {folder}; echo '[Service]\n{reload}' >{folder}/z.conf"
        load = "systemctl daemon-reload"
        with meanwhile(rig, "lb2", f"{add}; {load}", f"rm -r {folder}; {load}"):
            rig.deploy_well(*release("d"))
        served = rig.run("lb2", "sh /run/look; uniq /run/served")
        assert served.splitlines() == ["c 200 404", "c 200 200", "d 200 200"]

    def test_rollback_copies_static_files_to_a_load_balancer_that_lacks_them(self, rig):
        version = "$(grep -l '<title>c' */files/index.html | cut -d/ -f1)"
        rig.run("lb2", f"cd {Paths(APP).state}/static && rm -r {version}")
        roll_back_with_secrets(rig, release("d"))
        assert [rig.run(lb, LOOK).split()[0] for lb in LBS] == ["c", "c"]

    def test_maintenance_works_with_an_own_file_and_survives_a_kill(self, rig):
        rig.deploy_well(*release("c"), "maintenance=true")
        rig.run("lb1", "systemctl kill -s KILL nginx; systemctl restart nginx")
        with rig.client() as client:
            assert client.get("/api/note").status_code == 503

    def test_open_pages_work_through_a_release_and_a_rollback(self, rig):
        first, second = (STICKY, *release("a")), (STICKY, *release("b"))
        rig.deploy_well(*first, "restarts=in_place")
        with chromium() as browser, regulars(rig, *first), rig.client() as client:
            old, new = (browser.new_page() for _ in range(2))
            old.goto(f"{rig.url}/cart/7")
            click(old, "#save", "saved")

            output = rig.deploy_well(*second, "watch_seconds=3", flags=["-y", "--diff"]).output
            assert not re.search("secret (key|first|line)", output)
            click(old, "#show", "a: a cart")
            new.goto(rig.url)
            click(new, "#save", "saved")
            assert new.title() == "b"
            assert client.get("/assets/price-list-version-a.pdf").status_code == 404
            assert "build" not in client.get("/.env").text
            assert seen_by_app(rig) == "secret key b\nPAYMENT_KEY=secret first line\nsecret line b"
            assert seen_by_app(rig, "draining").startswith("secret key a\n")
            assert rig.deploy_well(*second).changed == {}

            roll_back_with_secrets(rig, second)
            click(new, "#show", "b: a cart")
            new.reload()
            assert new.title() == "a"
            assert seen_by_app(rig) == "secret key a\nPAYMENT_KEY=secret first line\nsecret line a"
        rig.verify_well(*first)

    def test_site_returns_to_the_kits_file(self, rig):
        kits_part = "ls /etc/nginx/sites-* | grep session-cluster.conf || true"
        assert rig.run("lb1", kits_part)
        rig.deploy_well(STICKY, *(item for item in release("a") if item.startswith("app_")))
        rig.serves()
        assert not rig.run("lb1", kits_part)


NAME, ADDED, ELSEWHERE = NAMES[0], "www.studio.example", "elsewhere.example"
DROP_IN = "/run/systemd/system/certbot.service.d/now.conf"
RENEW_IF_DUE = f"rm -f {DROP_IN}; systemctl daemon-reload && systemctl start certbot.service"
# Renews like certbot's timer, but even if no certificate is due.
RENEW = f"""mkdir -p $(dirname {DROP_IN}); cat >{DROP_IN} <<'END'
[Service]
ExecStart=
ExecStart=certbot -q renew --force-renewal --no-random-sleep-on-renew
END
systemctl daemon-reload && systemctl start certbot.service"""
OWN = "/etc/own-certificates"
CERTIFICATE, KEY = f"{OWN}/live/cert.pem", f"{OWN}/live/key.pem"
ON_THE_HOSTS = (
    f'server_names=["{NAME}"]',
    "tls=files",
    f"tls_certificate=host:{CERTIFICATE}",
    f"tls_key=host:{KEY}",
)
DIRECTIVES = f"ssl_certificate {CERTIFICATE}; ssl_certificate_key {KEY};"


def acme(*names):
    return (f"server_names={json.dumps(names)}", "tls=acme", f"acme_directory={DIRECTORY}")


def served(rig):
    return [served_certificate(rig, lb) for lb in LBS]


def place_certificate(rig, *names):
    """Write a new certificate and its key to the load balancers, behind links as certbot does."""
    issued = issue(rig.topology, names=names)
    script = f"""mkdir -p {OWN}/live && cd {OWN} && umask 077
        echo '{issued.certificate.read_text()}' >cert.pem
        echo '{issued.key.read_text()}' >key.pem
        ln -sf ../cert.pem ../key.pem live/"""
    for lb in LBS:
        rig.run(lb, script)
    return x509.load_pem_x509_certificate(issued.certificate.read_bytes())


def own_file_with(folder, directives):
    (folder / "site.conf").write_text(
        f"server {{ listen 443 ssl; server_name {NAME}; {directives}"
        f" location / {{ proxy_pass http://{APP}; }} }}"
    )
    return f"nginx_site={folder}/site.conf"


class TestCertificates:
    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-certificates", "trixie", lbs=2, servers=1, light=True).running() as rig:
            yield rig

    @pytest.fixture
    def authority(self, rig):
        return Authority(rig)

    def test_each_load_balancer_gets_its_own_certificate_once(self, rig, authority):
        authority.begin()
        authority.lead(NAME, *LBS)
        rig.deploy_well(*acme(NAME))
        first, second = served(rig)
        assert all("Pebble" in each.issuer.rfc4514_string() for each in (first, second))
        assert first.public_key() != second.public_key()
        # The authority sent both challenges to the first load balancer, which forwarded one.
        forwarded = f'acme-challenge.*"upstream":"{rig.address("lb2")}'
        assert re.search(forwarded, rig.run("lb1", f"cat {Paths(APP).access_log}"))
        assert rig.deploy_well(*acme(NAME)).changed == {}
        assert authority.orders == 2
        rows = status_rows(rig, *acme(NAME))
        assert all(rows[lb]["certificate_days"] > 30 and not rows[lb]["drift"] for lb in LBS)

    def test_visitors_notice_no_renewal(self, rig, seen):
        before = served(rig)
        with unnoticed_at("ACME", rig, seen, "a renewal", *acme(NAME)):
            for lb in LBS:
                rig.run(lb, RENEW)
        wait_until(lambda: not set(served(rig)) & set(before), 10)

    def test_next_run_of_certbot_loads_what_nginx_could_not_load(self, rig):
        before, broken = served_certificate(rig, "lb1"), "/etc/nginx/conf.d/broken.conf"
        with meanwhile(rig, "lb1", f"echo nonsense >{broken}", f"rm {broken}"):
            rig.run("lb1", f"{RENEW} || true")
            assert served_certificate(rig, "lb1") == before
        rig.run("lb1", RENEW_IF_DUE)
        wait_until(lambda: served_certificate(rig, "lb1") != before, 10)

    def test_name_that_leads_elsewhere_is_refused_without_an_order(self, rig, authority):
        authority.lead(ELSEWHERE, "app1")
        before = authority.orders, served(rig)
        assert_refused(rig.deploy(*acme(NAME, ELSEWHERE)), ELSEWHERE, rig.address("app1"))
        assert (authority.orders, served(rig)) == before

    def test_added_name_gets_into_both_certificates(self, rig, authority):
        authority.lead(ADDED, *LBS)
        rig.deploy_well(*acme(NAME, ADDED))
        for certificate in served(rig):
            names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
            assert set(names.value.get_values_for_type(x509.DNSName)) == {NAME, ADDED}

    def test_certificates_stay_if_the_authority_is_down(self, rig, authority):
        authority.end()
        before = served(rig)
        assert_refused(rig.deploy(*acme(NAME)), DIRECTORY)
        assert served(rig) == before

    def test_wrong_certificate_of_another_tool_is_refused(self, rig):
        place_certificate(rig, ELSEWHERE)
        before = rig.files()
        assert_refused(rig.deploy(*ON_THE_HOSTS), CERTIFICATE, ELSEWHERE)
        assert rig.files() == before

    def test_deploy_loads_the_certificate_that_another_tool_has_renewed(self, rig):
        place_certificate(rig, NAME)
        rig.deploy_well(*ON_THE_HOSTS)
        renewed = place_certificate(rig, NAME)
        assert rig.deploy_well(*ON_THE_HOSTS).changed == {ROLLOUT: LBS}
        assert served(rig) == [renewed, renewed]
        rig.verify_well(*ON_THE_HOSTS, only="tls")

    def test_backup_works_without_a_certificate_that_an_own_file_includes(self, rig, tmp_path):
        for lb in LBS:
            rig.run(lb, f"echo '{DIRECTIVES}' >{OWN}/ssl.conf")
        site = own_file_with(tmp_path, f"include {OWN}/ssl.conf;")
        rig.deploy_well(site)
        backup = commands.backup(rig.topology, site, f"backup_folder={tmp_path}/backups")
        assert backup.exit_code == 0 and "left out" in backup.output, backup.output

    def test_certificate_that_an_own_file_names_is_restored(self, rig, tmp_path):
        site, checksums = own_file_with(tmp_path, DIRECTIVES), f"sha256sum {CERTIFICATE} {KEY}"
        rig.deploy_well(site)
        backup = commands.backup(rig.topology, site, f"backup_folder={tmp_path}/backups")
        assert backup.exit_code == 0, backup.output
        before = rig.run("lb1", f"{checksums} && rm -r {OWN}")
        (file,) = (tmp_path / "backups").glob("*.tar")
        rig.deploy_well(site, f"backup={file}", script="restore.py")
        assert rig.run("lb1", checksums) == before
        rig.run("lb1", "nginx -t")
