"""Three apps that have no code for the kit, and don't use their sessions as the sample app does."""

import json
import os
from unittest.mock import patch

import pytest

from lab.counting import User, counter_data
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.walk import StepFailedError
from tests.lab import guestbook, shop
from tests.lab.agreement import KEPT
from tests.lab.counters import environment
from tests.lab.guestbook import GUEST, GUESTBOOK, KEEPER, SESSION_ENDED
from tests.lab.mirror import sources
from tests.lab.public_lb import public_lb
from tests.lab.releases import with_renamed_class
from tests.lab.reports import report_in
from tests.lab.rig import REDIS_ADMIN, STICKY, Rig
from tests.lab.stranger import SECONDS, alone, journey
from tests.lab.summaries import returning_visitors_in
from tests.lab.twin_sites import CLUSTERED

pytestmark = pytest.mark.sweep

PASSWORD = "only-for-the-other-apps"
PROXY_HEADERS = {
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Host": "guests.example",
    "X-Forwarded-Port": "443",
}
GUEST_WITHOUT_ENTRY = [*GUEST[:2], {"get": "/", "shows": "Guest book"}]
REHEARSING = (
    # This journey creates no session, so all events and keys that appear are the rehearsal's.
    journey([{"get": "/actuator/health"}]),
    "rehearsal_path=/",
    # With this, each request adds its session to the index of users.
    'spring_properties={"spring.session.redis.save-mode": "always"}',
)
PRODUCT = [*shop.JOURNEY[:3], {"get": "/shop/products/{unique}", "shows": "into a cart here: 1"}]
ONE_USER = [
    {"post": "/login", "form": {"username": "smoke", "password": "secret"}},
    {"get": "/", "shows": "Hello smoke"},
]
SINGLE_LOGIN = (*counter_data("4"), journey(ONE_USER), environment(LOGINS_REFUSE="true"))


@pytest.fixture(scope="module", autouse=True)
def _passwords():
    with patch.dict(os.environ, GUESTBOOK_PASSWORD=PASSWORD, SHOP_PASSWORD=PASSWORD):
        yield


def files_with_password(rig, host, user):
    search = f"grep -rlF {PASSWORD} /etc /opt /var /tmp /home /usr/share 2>/dev/null || true"
    return rig.run(host, search, user=user).split()


def is_cached(rig, product):
    return rig.run("redis1", f"{REDIS_ADMIN} exists prices::{product}").strip() == "1"


class TestGuestbook:
    """Spring Boot 3.5, with indexed sessions, their events, and one session for the keeper.

    The load balancer has a public address, which apps don't trust as a proxy by default.
    """

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-guestbook", "bookworm").running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def inventory(cls, rig, tmp_path_factory):
        with public_lb(rig, tmp_path_factory.mktemp("inventory")) as inventory:
            yield inventory

    @pytest.fixture(scope="class")
    @classmethod
    def renamed(cls, tmp_path_factory):
        file = tmp_path_factory.mktemp("jar") / "new.jar"
        return with_renamed_class(file, guestbook.JAR, "guestbook/Entries", "Remarks")

    @pytest.fixture
    def app(self, rig, inventory, seen):
        # The app connects to Redis while it starts, which is slow on a busy machine.
        patient = ("redis_timeout_ms=20000", "redis_connect_timeout_ms=20000")
        settings = (*GUESTBOOK, *patient, f"trusted_proxies={json.dumps(sources(rig)[-1:])}")
        with alone(rig, "guestbook", settings, seen, journey(GUEST), inventory=inventory) as app:
            yield app

    def test_guestbook_opens_in_clustered(self, app):
        app.deploy_well()
        assert "sessionAttr:entries" in app.verify_well().output

    def test_redirect_has_the_address_of_the_trusted_proxy(self, rig, app):
        settings = app.target.cluster.settings
        with lb_client(settings, rig.address("lb1"), sources(rig)[-1], SECONDS) as proxy:
            response = proxy.get("/", headers=PROXY_HEADERS)
        assert response.headers["Location"] == "https://guests.example/login"

    def test_login_on_one_server_ends_the_keepers_session_on_the_other(self, rig, app):
        with (
            guestbook.heard_by_all_servers(app, SESSION_ENDED),
            app.visitor_at("app1", KEEPER) as first,
            app.visitor_at("app2", KEEPER) as second,
        ):
            first.arrive()
            first.look()
            second.arrive()
            with pytest.raises(StepFailedError, match="/login"):
                first.look()
            second.look()
        assert guestbook.dangling_index_entries(rig) == []

    def test_servers_hear_of_an_expiry_with_the_rights_of_their_redis_user(self, rig, app):
        rig.run("redis1", f"{REDIS_ADMIN} acl log reset")
        guestbook.start_sessions(app, GUEST)
        keys = rig.run("redis1", f"{REDIS_ADMIN} keys 'guestbook:sessions:expires:*'").split()
        with guestbook.heard_by_all_servers(app, SESSION_ENDED):
            rig.run("redis1", f"{REDIS_ADMIN} pexpire {keys[0]} 1")
        assert rig.run("redis1", f"{REDIS_ADMIN} acl log").strip() == ""

    @pytest.mark.parametrize("profile", ["sticky", "clustered"])
    def test_guestbook_stays_available_during_a_swap(self, app, profile):
        with app.interrupting(f"a swap to {profile}"):
            app.deploy_well(f"session_profile={profile}")
        app.verify_well(f"session_profile={profile}", only="sessions")

    def test_rehearsal_stops_a_renamed_class_and_leaves_no_trace(self, rig, app, renamed):
        app.deploy_well(*REHEARSING)
        rig.run("redis1", f"{REDIS_ADMIN} flushall")
        with_entries, without = [GUEST] * 2, [GUEST_WITHOUT_ENTRY] * 2
        guestbook.start_sessions(app, *with_entries, *without, GUEST[:1])
        content, events = guestbook.content_of_redis(rig), guestbook.logged_events(app)

        stopped = app.deploy(renamed, *REHEARSING)
        assert stopped.exit_code == 1 and "kit.guestbook.Entries" in stopped.output, stopped.output
        assert len(content) > 10 and guestbook.content_of_redis(rig) == content
        assert guestbook.logged_events(app) == events

    def test_operator_can_tolerate_the_two_sessions_with_that_class(self, app, renamed):
        tolerated = app.deploy_well(renamed, *REHEARSING, journey(GUEST), "rehearsal_tolerance=2")
        assert "kit.guestbook.Entries" in tolerated.output


@pytest.mark.holds_requests
class TestShop:
    """A login, CSRF, a cart as JSON, a cache in Redis, a database file, and a secret."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-shop", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture
    def app(self, rig, seen):
        # As the only app of its Redis, the shop needn't list its cache.
        settings = [each for each in shop.SHOP if not each.startswith("redis_key_prefixes")]
        with alone(rig, "shop", (*settings, 'app_folders=["/srv/shop/uploads"]'), seen) as app:
            yield app

    def test_shop_opens_and_only_root_on_its_server_can_read_the_secret(self, rig, app):
        deployed = app.deploy_well(flags=["-y", "--diff", "-vvv", "--debug"]).output
        verified = app.verify_well(only="sessions").output
        assert "sessionAttr:cart" in verified and PASSWORD not in deployed + verified
        assert files_with_password(rig, "app1", "root")
        for host, user in (("app1", "admin"), ("lb1", "root"), ("redis1", "root")):
            assert files_with_password(rig, host, user) == []
        assert PASSWORD not in rig.run("app1", "ps axww -o args; ps axeww", user="admin")

    def test_deploy_without_the_secret_changes_nothing(self, rig, app, monkeypatch):
        monkeypatch.delenv("SHOP_PASSWORD")
        before = rig.files()
        refused = app.deploy()
        assert refused.exit_code == 1 and "SHOP_PASSWORD" in refused.output
        assert rig.files() == before

    def test_shop_can_write_to_its_further_folder_only(self, rig):
        rig.run("app1", "install -d -m 0777 /srv/closed")
        process = f"$(systemctl show -p MainPID --value {Paths('shop').active_unit})"
        as_app = f"nsenter -m -t {process} setpriv --reuid=shop touch"
        rig.run("app1", f"{as_app} /srv/shop/uploads/a && test -e /srv/shop/uploads/a")
        assert "Read-only" in rig.run("app1", f"{as_app} /srv/closed/a 2>&1 || true")

    def test_release_keeps_the_carts_the_cache_and_the_database(self, rig, app):
        with app.visitor_at("app1", PRODUCT) as visitor:
            visitor.arrive()
            with app.unnoticed("a release"):
                app.deploy_well("release_label=v2")
            # The session is in Redis, and the product's count in a file on app1.
            visitor.look()
        assert is_cached(rig, visitor.name)

    def test_swap_to_sticky_is_stopped_because_carts_are_not_serializable(self, app):
        with app.unnoticed("a swap that would end the sessions"):
            failed = app.deploy(STICKY)
        assert failed.exit_code == 1 and "handover=false" in failed.output, failed.output

    def test_swap_without_the_sessions_leaves_the_cache_in_redis(self, rig, app):
        with app.interrupting("a swap to sticky"):
            app.deploy_well(STICKY, "handover=false", "allow_session_loss=true")
        app.verify_well(STICKY)
        with app.visitor_at("app1", PRODUCT) as visitor:
            visitor.arrive()
        assert is_cached(rig, visitor.name)


class TestSingleLogin:
    """The app refuses a user's second login, so no command may leave its test user logged in."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-single-login", "bookworm", servers=1).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def user(cls, rig):
        return User(rig.address("lb1")).log_in()

    def test_site_opens_and_passes_a_drill(self, rig, tmp_path):
        rig.deploy_well(*SINGLE_LOGIN)
        rig.verify_well(*SINGLE_LOGIN, only="test_sessions")
        drill = ("staging=true", f"backup_folder={tmp_path}")
        rig.deploy_well(*SINGLE_LOGIN, *drill, script="drill.py")
        rig.verify_well(*SINGLE_LOGIN, only="test_sessions")

    @pytest.mark.parametrize(
        ("script", "change"),
        [("deploy.py", "release_label=second"), ("deploy.py", CLUSTERED), ("rotate.py", CLUSTERED)],
        ids=["release", "swap", "rotation"],
    )
    def test_run_checks_that_sessions_survive_and_logs_out(self, rig, user, script, change):
        output = rig.deploy_well(*SINGLE_LOGIN, change, "watch_seconds=2", script=script).output
        # The watch's login may log the returning visitor out, so its last check can be missing.
        assert KEPT in report_in(output)["measured"] and user.is_logged_in()
        rig.verify_well(*SINGLE_LOGIN, change, only="sessions")

    def test_rotation_fails_if_redis_comes_back_empty(self, rig):
        # With a single test user, the returning visitor would log out before it could notice.
        many_users = (*counter_data("4"), CLUSTERED)
        rig.deploy_well(*many_users)
        forgetful = "[Service]\nExecStartPre=+/usr/bin/find /var/lib/redis -mindepth 1 -delete"
        drop_in = "/etc/systemd/system/redis-server.service.d/forgets.conf"
        rig.run("redis1", f"echo '{forgetful}' >{drop_in} && systemctl daemon-reload")
        restart = f"docker exec {rig.container('redis1').name} systemctl restart redis-server"
        failed = rig.deploy(*many_users, f"before_roll={restart}", script="rotate.py")
        assert failed.exit_code == 1 and returning_visitors_in(failed.output) == [False]
