"""The everyday work on a clustered site with two app servers.

The first attempts to deploy are refused. Once the site runs, its operator looks at it, finds and
repairs changes by hand, patches and hardens the hosts, replaces Redis's passwords, restores a
backup, closes the site for maintenance, moves it to HTTPS, and finally retires a server.
"""

import json
import subprocess

import httpx
import pytest

from lab import commands
from lab.certificates import NAMES, issue
from lab.topology import STATE
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.visits.clients import trusting
from tests.lab import releases
from tests.lab.browsing import assert_http2_downloads_are_whole
from tests.lab.operating import (
    REDIS_CLI,
    assert_refused,
    existing,
    failed_checks,
    hosts_with,
    inventory_with,
    known_with_key_of,
    log_in,
    login_methods,
    meanwhile,
    options,
    owner_and_mode,
    retire,
    served_certificate,
    session_cluster,
    status_rows,
    with_sshd_option,
    without_sshd,
)
from tests.lab.polling import polling
from tests.lab.redis_logins import passwords, refused
from tests.lab.rig import APP, ROLLOUT, Rig, wait_until
from tests.lab.status_table import read_rows
from tests.lab.updates import TOOLS, without_debians_updates
from tests.lab.watched import unnoticed_at, watched_at

pytestmark = pytest.mark.thorough

LAB = "story-operations"
# The operator's own files.
FOLDER = STATE / LAB
SECRET = "0nly-for-the-app"
SITE = (
    f'spring_properties={{"site.password": "{SECRET}"}}',
    f"app_env_file={FOLDER}/app.env",
    f'app_files={{"keys/key.pem": "{FOLDER}/key.pem"}}',
)
SERVER_NAMES = f"server_names={json.dumps(NAMES)}"
CERTIFICATE = (f"tls_certificate={FOLDER}/site.pem", f"tls_key={FOLDER}/site.key")
HTTPS_SITE = (*SITE, SERVER_NAMES, "tls=files", *CERTIFICATE)
EXPIRING = "spring:session:sessions:expiring"
MOST_OUTPUT = ("--diff", "-vvv", "--debug")

PROPERTIES = f"/etc/{APP}/application.yml"
ENVIRONMENT = f"/etc/{APP}/{APP}.env"
NGINX_SITE = f"/etc/nginx/sites-available/{APP}"
BASELINE_FILES = (
    Paths.sshd_baseline,
    Paths.kernel_baseline,
    Paths.kernel_before,
    Paths.baseline_trial_file,
)


@pytest.fixture(scope="module")
def rig():
    with Rig.of(LAB, "bookworm", light=True).running() as rig:
        (FOLDER / "app.env").write_text(f'PAYMENT_KEY="first line\n{SECRET}"')
        (FOLDER / "key.pem").write_text(SECRET)
        yield rig


def test_wrong_settings_and_untrusted_hosts_are_refused_before_any_change(rig, tmp_path):
    before = rig.files()
    assert_refused(rig.deploy("sesion_profile=sticky"), "sesion_profile", "session_profile")
    other_certificate = issue(rig.topology, "other", ("other.example",))
    assert_refused(rig.deploy(SERVER_NAMES, *other_certificate.data), "other.example", NAMES[0])
    own_redis = b"\nspring.data.redis.url: redis://127.0.0.1\n"
    jar = releases.release(tmp_path / "url.jar", change=lambda text: text + own_redis)
    assert_refused(rig.deploy(jar), "spring.data.redis.url")
    with without_sshd(rig, "redis1"):
        assert_refused(rig.deploy(), "redis1", rig.address("redis1"))
    with known_with_key_of(rig, "app1", "app2"):
        assert_refused(rig.deploy(), f"ssh-keygen -R {rig.address('app1')}")
    with known_with_key_of(rig, "app1", None):
        assert_refused(rig.deploy(), "app1 is not in", "session-cluster host-keys")
    without_sudo = inventory_with(tmp_path, "for _, data in lb + app + redis: del data['_sudo']")
    assert_refused(rig.deploy(inventory=without_sudo), "_sudo")
    assert rig.files() == before


def test_unfit_hosts_are_refused_with_all_their_problems_at_once(rig):
    blog = "/etc/nginx/sites-enabled/blog"
    # nginx creates its temporary folders when it first reads its configuration.
    add_blog = f"echo 'server {{ listen 80; server_name {NAMES[0]}; }}' >{blog} && nginx -t"
    take_port = (
        "systemd-run -q --unit=squatter systemd-socket-activate -al 8080 true;"
        " timeout 30 sh -c 'until ss -Hltn sport = :8080 | grep -q .; do sleep 0.1; done'"
    )
    small_disk = (
        "mount -t tmpfs -o size=50m tmpfs /mnt && cp -a /opt/. /mnt && mount --bind /mnt /opt"
    )
    no_certificate = ("tls_certificate=host:/etc/ssl/no.pem", "tls_key=host:/etc/ssl/no.key")
    with (
        meanwhile(rig, "lb1", add_blog, f"rm {blog}"),
        meanwhile(rig, "app1", take_port, "systemctl stop squatter"),
        meanwhile(rig, "app2", small_disk, "umount /opt /mnt"),
    ):
        before = rig.files()
        outcome = rig.deploy(SERVER_NAMES, "tls=files", *no_certificate, "java_command=/no/java")
        assert rig.files() == before
    assert_refused(outcome, blog, "/etc/ssl/no.pem", "squatter.service", "/opt ", "/no/java")


def test_first_deploy_prints_no_secret_even_with_the_most_output(rig):
    output = rig.deploy_well(*SITE, flags=["-y", *MOST_OUTPUT]).output
    rig.serves()
    assert "SPRING_DATA_REDIS_PASSWORD" in output
    assert not [secret for secret in (SECRET, *passwords(rig).values()) if secret in output]


def test_only_the_app_can_read_its_redis_password_and_use_its_keys(rig):
    password = passwords(rig)["redis1", APP]
    assert hosts_with(rig, password, "root") == ["app1", "app2", "redis1"]
    assert hosts_with(rig, password, "admin") == []
    assert "NOAUTH" in rig.run("redis1", f"redis-cli -h {rig.address('redis1')} dbsize 2>&1; true")
    as_app = f"REDISCLI_AUTH={password} redis-cli --user {APP}"
    for command in ("KEYS '*'", "FLUSHALL", "CONFIG SET timeout 1", "CONFIG GET '*'", "GET other"):
        assert "NOPERM" in rig.run("redis1", f"{as_app} {command} 2>&1; true"), command


def test_verification_passes_writes_a_report_and_leaves_no_session(rig, tmp_path):
    report, sessions = tmp_path / "report.xml", rig.session_keys()
    outcome = commands.verify(rig.topology, *SITE, flags=[f"--junitxml={report}"])
    assert outcome.exit_code == 0, outcome.output
    assert 'skipped="0"' in report.read_text()
    assert rig.session_keys() <= sessions
    assert passwords(rig)["redis1", APP] not in outcome.output + report.read_text()


def test_status_shows_each_host_even_if_another_is_unreachable(rig):
    with rig.client() as visitor:
        visitor.post(rig.page, content="a note")
    rows = status_rows(rig, *SITE)
    assert {host: (row["health"], row["state"], row["drift"]) for host, row in rows.items()} == {
        "lb1": ("well", "ok", []),
        "app1": ("ready", "ok", []),
        "app2": ("ready", "ok", []),
        "redis1": ("answers", "ok", []),
    }
    assert rows["redis1"]["sessions"] == len(rig.session_keys()) > 0
    for server, release in rig.releases().items():
        row = rows[server]
        assert (row["release"], row["profile"], row["in_rotation"]) == (release, "clustered", True)
    assert rows["app1"]["release"] in rig.status(*options(*SITE)).output

    with without_sshd(rig, "app2"):
        outcome = commands.status(rig.topology, "--json", *options(*SITE))
    assert_refused(outcome, rig.address("app2"))
    healths = [row["health"] for row in read_rows(outcome.output).values()]
    assert healths == ["well", "ready", "unreachable", "answers"]


def test_status_check_is_critical_while_redis_refuses_writes(rig):
    read_only, writable = f"{REDIS_CLI} replicaof 127.0.0.1 1", f"{REDIS_CLI} replicaof no one"
    with meanwhile(rig, "redis1", read_only, writable):
        check = session_cluster(rig, "status", "--check", *options(*SITE))
    assert check.returncode == 2 and "READONLY" in check.stdout, check.stdout


def test_logs_and_exec_reach_the_hosts(rig):
    entry = f"MESSAGE=event-%s.\\nUNIT={APP}@blue.service\\n"
    rig.run("app1", f"for n in $(seq 150); do printf '{entry}' $n | logger --journald; done")
    rig.run("app1", "journalctl --sync")
    since = "--since=10 minutes ago"
    assert session_cluster(rig, "logs", since).stdout.count("event-") == 150
    newest = session_cluster(rig, "logs", since, "--lines=2").stdout
    assert newest.count("event-") == 2 and "event-150." in newest

    rotated = f"{Paths(APP).access_log}.9.gz"
    request = """{"time":"%s","uri":"/event-0.","status":502}"""
    write = f"printf '{request}\\n' $(date -Iseconds -d '25 hours ago') | gzip >{rotated}"
    with meanwhile(rig, "lb1", write, f"rm {rotated}"):
        search = "--access", "--app", "--since=2 days ago", r"--grep=event-(0|7)\."
        found = session_cluster(rig, "logs", *search).stdout
    assert [line.split()[0] for line in found.splitlines()] == ["[lb1]", "[app1]"], found

    assert session_cluster(rig, "exec", "--limit=app", "--", "touch /root/seen").returncode == 0
    hosts = [host.name for host in rig.topology.hosts]
    assert [host for host in hosts if existing(rig, host, "/root/seen")] == ["app1", "app2"]


def test_status_shows_edits_by_hand_and_a_deploy_restarts_only_the_edited_server(rig):
    started = rig.started()
    rig.run("lb1", f"echo '# by hand' >>{NGINX_SITE}")
    rig.run("app2", f"echo 'BY_HAND=1' >>{ENVIRONMENT}")
    rig.run("redis1", "echo '# by hand' >>/etc/redis/session-cluster.conf")
    rows = status_rows(rig, *SITE)
    assert [host for host, row in rows.items() if row["drift"]] == ["lb1", "app2", "redis1"]
    rig.deploy_well(*SITE)
    assert [host for host, pid in rig.started().items() if pid != started[host]] == ["app2"]
    assert "BY_HAND" not in rig.run("app2", f"cat {ENVIRONMENT}")
    assert not any(row["drift"] for row in status_rows(rig, *SITE).values())


def test_verification_reports_each_of_several_faults_with_its_host(rig, tmp_path):
    report, jar = tmp_path / "report.xml", f"/opt/{APP}/current/app.jar"
    broken, upstream = "/etc/nginx/conf.d/broken.conf", Paths(APP).upstream_file
    rig.run("app1", f"chmod 0644 {ENVIRONMENT} {PROPERTIES}")
    rig.run("app2", f"systemctl disable -q {APP}")
    rig.run("lb1", f"sed -i '/server {rig.address('app1')}:/s/;/ down;/' {upstream}")
    # A reload returns before nginx has read its files, so it could already read the next fault.
    rig.run("lb1", f"sed -i '/location ~/s/actuator/other/' {NGINX_SITE}; systemctl restart nginx")
    with (
        meanwhile(rig, "lb1", f"echo nonsense >{broken}", f"rm {broken}"),
        meanwhile(rig, "app2", f"cp {jar} /root && echo x >>{jar}", f"cp /root/app.jar {jar}"),
    ):
        outcome = commands.verify(rig.topology, *SITE, flags=[f"--junitxml={report}"])
    assert outcome.exit_code == 1, outcome.output
    hosts = {
        "test_files_have_their_owners_and_modes": "app1",
        "test_running_release_is_the_installed_one": "app2",
        "test_units_run_and_are_enabled": "app2",
        "test_every_server_serves_the_session_that_redis_holds": "lb1",
        "test_visitors_do_not_reach_actuator": "lb1",
        "test_nginx_accepts_its_configuration": "lb1",
    }
    failures = dict(failed_checks(report))
    assert failures.keys() == {*hosts, "test_host_is_healthy"}, outcome.output
    for check, host in hosts.items():
        assert f"{host}: " in failures[check] and "command:" in failures[check]


def test_deploy_repairs_the_faults_and_returns_the_app_folder_to_root(rig):
    rig.run("app1", f"chown {APP}: /opt/{APP}")
    rig.deploy_well(*SITE)
    assert owner_and_mode(rig, "app1", f"/opt/{APP}") == "root:root 755"
    assert owner_and_mode(rig, "app1", PROPERTIES) == f"root:{APP} 640"
    assert rig.run("app2", f"systemctl is-enabled {APP}; true").strip() == "enabled"
    with rig.client() as visitor:
        assert visitor.get("/actuator").status_code == 404
    assert session_cluster(rig, "status", "--check", *options(*SITE)).returncode == 0


def test_patch_installs_security_fixes_but_no_held_package(rig):
    with without_debians_updates(rig):
        rig.run(
            "app1",
            f"""{TOOLS}
            for each in a b c d; do build lab-$each 1; build lab-$each 2; done; build lab-a 3
            dpkg -i lab-?_1.deb; apt-mark auto lab-a; apt-mark hold lab-c
            offer fixes Debian-Security lab-[abc]_2.deb; offer main Debian lab-a_3.deb lab-d_2.deb
            """,
        )
        patched = rig.deploy_well(*SITE, "patch_updates=security", script="patch.py")
    versions = rig.run("app1", "dpkg-query -W -f '${Package}=${Version} ' 'lab-?'").split()
    assert versions == ["lab-a=3", "lab-b=2", "lab-c=1", "lab-d=1"]
    assert rig.run("app1", "apt-mark showauto '^lab-'").split() == ["lab-a"]
    assert "lab-c" in patched.output


def test_host_reverts_a_baseline_that_would_lock_the_operator_out(rig):
    # The baseline's StrictModes makes sshd reject this key, because others can write the file.
    keys = "/home/admin/.ssh/authorized_keys"
    with (
        with_sshd_option(rig, "app1", "StrictModes no"),
        meanwhile(rig, "app1", f"chmod 0666 {keys}", f"chmod 0600 {keys}"),
    ):
        assert_refused(rig.deploy(*SITE, "baseline=true"), "app1")
        assert log_in(rig, "app1").returncode != 0
        # Revert at once instead of waiting for the host's timer.
        trial = "session-cluster-trial-baseline"
        rig.run("app1", f"systemctl is-active {trial}.timer && systemctl start {trial}.service")
        wait_until(lambda: log_in(rig, "app1").returncode == 0, 30)
    assert existing(rig, "app1", *BASELINE_FILES) == []


def test_baseline_is_enforced_and_can_be_removed_completely(rig):
    with with_sshd_option(rig, "app1", "PasswordAuthentication yes"):
        rig.deploy_well(*SITE, "baseline=true")
        assert login_methods(rig, "app1") == ["publickey"]
        rig.verify_well(*SITE, "baseline=true", only="baseline")
        rig.deploy_well(*SITE)
        assert login_methods(rig, "app1") == ["publickey", "password"]
    for host in rig.topology.hosts:
        assert existing(rig, host.name, *BASELINE_FILES) == []


def test_password_rotation_goes_unnoticed_and_revokes_the_old_passwords(rig, traffic):
    old = passwords(rig)
    assert len(old) == 2 and not refused(rig, old)
    with traffic:
        output = rig.deploy_well(*SITE, script="rotate.py", flags=["-y", *MOST_OUTPUT]).output
    assert traffic.totals.clean, str(traffic.totals)
    new = passwords(rig)
    assert new.keys() == old.keys() and refused(rig, old)
    assert not [secret for secret in (SECRET, *old.values(), *new.values()) if secret in output]


def test_encrypted_backup_restores_sessions_and_keeps_newer_ones(rig, tmp_path):
    key, folder = tmp_path / "key", tmp_path / "backups"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    with rig.client() as early, rig.client() as late:
        early.post(rig.page, content="before the backup")
        rig.run("redis1", f"{REDIS_CLI} set others:old then")
        rig.run("redis1", f"{REDIS_CLI} hset {EXPIRING} sessionAttr:note short")
        rig.run("redis1", f"{REDIS_CLI} expire {EXPIRING} 600")
        expiry = int(rig.run("redis1", f"{REDIS_CLI} expiretime {EXPIRING}"))
        settings = (f"backup_folder={folder}", f"backup_public_key={key}.pub")
        backup = commands.backup(rig.topology, *SITE, *settings)
        assert backup.exit_code == 0, backup.output
        (file,) = folder.glob("[!.]*")
        assert file.stat().st_mode & 0o077 == 0 and b"spring:session" not in file.read_bytes()

        lose_all_data = "systemctl stop redis-server; rm -r /var/lib/redis/*"
        rig.run("redis1", f"{lose_all_data}; systemctl start redis-server")
        wait_until(lambda: early.get(rig.page).text == "no note", 30)
        late.post(rig.page, content="after the loss")
        rig.run("redis1", f"{REDIS_CLI} set others:new now")

        restore = (*SITE, f"backup={file}")
        assert_refused(rig.deploy(*restore, script="restore.py"), "backup_private_key")
        rig.deploy_well(*restore, f"backup_private_key={key}", script="restore.py")
        assert early.get(rig.page).text == "before the backup"
        assert late.get(rig.page).text == "after the loss"
    assert 0 <= int(rig.run("redis1", f"{REDIS_CLI} expiretime {EXPIRING}")) - expiry <= 2
    rig.run("redis1", f"{REDIS_CLI} del {EXPIRING}")
    assert rig.run("redis1", f"{REDIS_CLI} mget others:old others:new").splitlines() == ["", "now"]
    assert existing(rig, "redis1", f"{Paths.redis_state}/restore*", "/var/lib/redis/*.rdb") == []


def test_maintenance_lets_only_the_operator_in_until_a_deploy_succeeds(rig, target):
    def page_for(source):
        transport = httpx.HTTPTransport(verify=trusting(None), local_address=source)
        with httpx.Client(base_url=rig.url, transport=transport, timeout=10) as client:
            return client.get(rig.page)

    visitor, operator = target.visitor_addresses(target.cluster.lb[0])[:2]
    closed = rig.deploy_well(*SITE, "maintenance=true", f'maintenance_bypass=["{operator}/32"]')
    assert closed.changed == {ROLLOUT: ["lb1"]}
    assert page_for(operator).status_code == 200
    answer = page_for(visitor)
    assert (answer.status_code, answer.headers["Retry-After"]) == (503, "60")
    assert_refused(rig.deploy(*SITE, "app_java_opts=-XX:NoSuchOption"), "NoSuchOption")
    assert page_for(visitor).status_code == 503
    rig.deploy_well(*SITE)
    assert page_for(visitor).status_code == 200


def test_server_in_use_cannot_be_retired(rig):
    started = rig.started()
    with polling(f"{rig.url}{rig.page}"):
        assert_refused(retire(rig, "app2"), f"{APP}.service", rig.address("lb1"))
    assert rig.started() == started


def test_site_moves_to_https(rig):
    issue(rig.topology)
    rig.deploy_well(*HTTPS_SITE)
    rig.verify_well(*HTTPS_SITE, only="tls or modes or sessions")


def test_visitors_notice_no_new_certificate_release_or_rollback_over_https(rig, seen, tmp_path):
    certificate, release = served_certificate(rig, "lb1"), rig.releases()
    with watched_at("over HTTPS", rig, seen, *HTTPS_SITE) as site:
        with site.unnoticed("a new certificate, a release and a rollback"):
            issue(rig.topology)
            assert rig.deploy_well(*HTTPS_SITE).changed == {ROLLOUT: ["lb1"]}
            assert served_certificate(rig, "lb1") != certificate
            rig.deploy_well(*HTTPS_SITE, releases.light(tmp_path / "next.jar"))
            assert rig.releases() != release
            rig.deploy_well(*HTTPS_SITE, script="rollback.py")
            assert rig.releases() == release
        assert_http2_downloads_are_whole(rig, site.target, tmp_path, ["lb1"])


def test_secrets_are_still_only_readable_for_the_app(rig):
    assert hosts_with(rig, SECRET, "root") == ["app1", "app2"]
    assert hosts_with(rig, SECRET, "admin") == []


def test_server_leaves_the_inventory_unnoticed_and_is_retired(rig, seen, tmp_path):
    started = rig.started()
    smaller = inventory_with(tmp_path, "app = [each for each in app if each[0] != 'app2']")
    with unnoticed_at("over HTTPS", rig, seen, "a server leaves", *HTTPS_SITE):
        assert rig.address("app2") in rig.deploy_well(*HTTPS_SITE, inventory=smaller).output
    assert rig.started() == started

    retired = retire(rig, "app2")
    assert retired.exit_code == 0, retired.output
    own = (f"/etc/{APP}", f"/opt/{APP}", f"/etc/systemd/system/{APP}.service")
    kits = (f"/var/cache/session-cluster/{APP}", f"/var/lib/session-cluster/{APP}/revisions")
    assert existing(rig, "app2", *own, *kits, f"/proc/{started['app2']}") == []
    assert hosts_with(rig, SECRET, "root") == ["app1"]
    audit = json.loads(rig.run("app2", f"tail -1 /var/log/session-cluster/{APP}.log"))
    assert audit["what"] == "retire"
    again = retire(rig, "app2")
    assert (again.exit_code, again.changed) == (0, {}), again.output
