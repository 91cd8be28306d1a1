"""What only a running app can refuse works once the advice is followed, with a real Redis."""

import httpx
import pytest

from roles.profile import Profile
from session_cluster.shared.visits import visits
from session_cluster.shared.visits.health_checks import HealthChecks
from session_cluster.shared.visits.in_redis import SessionDeletionResult
from tests.advice import settings_in
from tests.apps.local_swap import NEW_ID, local_swap
from tests.apps.old_boot import JOURNEY, notes
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.redis_vms import RedisVm

pytestmark = [pytest.mark.thorough, pytest.mark.sweep]


@pytest.fixture
def smoke_error(monkeypatch, tmp_path_factory):
    """Provide a function that starts an app in `clustered`, and runs the smoke check on it."""
    hosts = AnsweringHosts(monkeypatch)
    monkeypatch.setattr(visits, "transport_of", lambda _: hosts.transport)

    def check(jar, *options, **data):
        def forget(_, keys):
            return SessionDeletionResult(
                frozenset(key for key in keys if swap.redis.ask("del", key) == "1")
            )

        def ask(member, script, *rest, **named):
            if script.name != "redis_denials":
                return scripted(member, script, *rest, **named)
            vm = RedisVm(tmp_path_factory.mktemp("redis"), app_name=run.settings.app_name)
            return vm.adopt(swap.redis).run(script, rest[0])

        run = hosts.run(app_jar=str(jar), journey=JOURNEY, smoke_timeout=8, **data)
        scripted = run.ask
        monkeypatch.setattr(run, "ask", ask)
        monkeypatch.setattr(visits, "forget", forget)
        with (
            local_swap(tmp_path_factory.mktemp("site"), jar, *options, **data) as (swap, _),
            swap.running(Profile.CLUSTERED, NEW_ID) as url,
        ):
            checks = HealthChecks(visits.Visits(run, run.cluster.app[0], httpx.URL(url).port))
            return checks.verdict(keeps_in_redis=True, warms_up=False).failed

    return check


def test_smoke_check_passes_with_the_advised_namespace(smoke_error, tmp_path):
    app = notes(tmp_path, "3.1", "redis"), "--spring.session.redis.namespace=shop:sessions"
    advised = settings_in(smoke_error(*app), after="or set")
    assert smoke_error(*app, **advised) is None
