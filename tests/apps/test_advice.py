"""What only a running app can refuse works once the advice is followed, with a real Redis."""

import httpx
import pytest

from lab.counting import BOOT_VERSIONS, counter_jar
from lab.topology import PROJECT
from roles.app.dependencies import SESSION_STARTERS
from roles.engine.scripts import ScriptResult
from roles.profile import Profile
from session_cluster.commands.check.redis import local_redis
from session_cluster.shared.visits import health_checks
from session_cluster.shared.visits.in_redis import SessionDeletionResult
from tests.advice import settings_in
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap
from tests.apps.old_boot import JOURNEY, notes
from tests.apps.test_move_into_redis import ALL_MOVED, Visitor
from tests.lab import habit_visitors
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import cluster

pytestmark = pytest.mark.thorough
NO_SESSION = "no session in the kit's Redis"


@pytest.fixture
def smoke_error(monkeypatch, tmp_path_factory):
    """Provide a function that starts an app in `clustered`, and runs the smoke check on it."""
    hosts = AnsweringHosts(monkeypatch)
    monkeypatch.setattr(health_checks, "transport_of", lambda _: hosts.transport)

    def check(jar, *options, journey=JOURNEY, **data):
        def forget(_, keys):
            return SessionDeletionResult(
                frozenset(key for key in keys if swap.redis.ask("del", key) == "1")
            )

        def ask(member, script, *rest, **named):
            if script != "redis_refusals":
                return scripted(member, script, *rest, **named)
            return ScriptResult(True, [swap.redis.ask("--json", "acl", "log")])

        run = hosts.run(app_jar=str(jar), journey=journey, smoke_timeout=8, **data)
        scripted = run.ask
        monkeypatch.setattr(run, "ask", ask)
        monkeypatch.setattr(health_checks, "forget", forget)
        with (
            local_swap(tmp_path_factory.mktemp("site"), jar, *options, **data) as (swap, _),
            swap.running(Profile.CLUSTERED, NEW_ID) as url,
        ):
            visits = health_checks.Visits(run, run.cluster.app[0], httpx.URL(url).port)
            return visits.find_health_check_error(keeps_in_redis=True, warms_up=False)

    return check


def test_smoke_check_passes_without_each_cause_that_it_names(smoke_error, tmp_path):
    error = smoke_error(notes(tmp_path, "3.1"))
    assert NO_SESSION in error and f"Add {' and '.join(SESSION_STARTERS[3])} to" in error
    jar = notes(tmp_path, "3.1", "redis")
    error = smoke_error(jar, journey=[{"get": "/", "shows": "Note"}])
    assert NO_SESSION in error and "the journey creates a session" in error
    with local_redis(cluster().settings, tmp_path) as other:
        prefix = "--spring.data.redis"
        error = smoke_error(
            jar, f"{prefix}.port={other.port}", f"{prefix}.password={other.password}"
        )
    assert NO_SESSION in error and "no other namespace or Redis" in error
    assert smoke_error(jar) is None


def test_smoke_check_passes_with_the_advised_namespace(smoke_error, tmp_path):
    app = notes(tmp_path, "3.1", "redis"), "--spring.session.redis.namespace=shop:sessions"
    advised = settings_in(smoke_error(*app), after="or set")
    assert smoke_error(*app, **advised) is None


@pytest.mark.parametrize(
    ("user", "path", "problem", "set_up"),
    [
        ("ada", "/", "cannot be stored in Redis", "with-logins"),
        ("", "/draft", "would be altered by storing it", "with-fields"),
    ],
    ids=["login", "field without a getter"],
)
def test_refused_session_moves_once_the_serializer_is_set_up(user, path, problem, set_up, tmp_path):
    with local_swap(tmp_path, counter_jar("2.7")) as (swap, stack):
        old = stack.enter_context(swap.running(Profile.STICKY, OLD_ID))
        visitor = Visitor(old, user)
        page = f"Hello {user}" if user else "tea"
        assert visitor.ask(old, f"{path}?text=tea").text == page
        with swap.running(Profile.CLUSTERED, "ffffffffff", options=["--json=plain"]) as swap.new:
            reason = swap.give("try")[2]
        assert problem in reason
        assert "Configure the app's GenericJackson2JsonRedisSerializer" in reason
        swap.order.unlink()
        with swap.running(Profile.CLUSTERED, NEW_ID, options=[f"--json={set_up}"]) as swap.new:
            assert swap.give("try") == ["moved 0", ALL_MOVED]
            assert swap.give("move") == ["moved 1", ALL_MOVED]
            assert visitor.ask(swap.new, path).text == page


def test_sessions_may_move_once_oauth2_tokens_are_kept_in_them(tmp_path):
    client = "--spring.security.oauth2.client.registration.github.client-id=unused"
    report = tmp_path / OLD_ID / "sessions"
    with local_swap(tmp_path, counter_jar("2.7"), client) as (swap, _):
        with swap.running(Profile.STICKY, OLD_ID):
            assert "Keep them in the session" in report.read_text()
        with swap.running(Profile.STICKY, OLD_ID, options=["--tokens.in.session=true"]):
            assert {"handover 2", "gives 1"} <= set(report.read_text().splitlines())


def test_entity_is_no_obstacle_once_it_is_loaded_or_kept_by_its_id(tmp_path, monkeypatch):
    monkeypatch.setenv("LOGS_DIRECTORY", str(tmp_path))
    jar = PROJECT / f"tests/apps/habits/target/{BOOT_VERSIONS['2.7']}/habits.jar"
    with local_swap(tmp_path, jar) as (swap, _), swap.running(Profile.STICKY, OLD_ID) as url:
        refused = habit_visitors.Visitor(url, "ada", "customer")
        advice = "Load it before it goes into the session, or keep the entity's ID"
        assert advice in swap.inspect()[2]
        refused.log_out()
        for remedy in ("loaded", "id"):
            visitor = habit_visitors.Visitor(url, remedy)
            assert visitor.answer(f"POST /customer/{remedy}") == "200 home"
        assert swap.inspect()[:2] == ["unsaveable 0", "unchecked 0"]
