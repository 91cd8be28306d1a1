"""Which requests a watch compares, how long it lasts, and how it ends in an outage."""

from time import time
from unittest.mock import Mock

import pytest

from roles.agent.machine.network import ProbeResponse
from roles.agent.queries.look_at_slot import SlotSnapshot
from roles.engine.replies import NoReply
from roles.profile import Profile
from session_cluster.rollout import checks
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.watch import watching
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.facts import HostFacts, PastRun
from session_cluster.shared.reports.error_rates import Rate
from session_cluster.shared.run.record import RunRecord, Serving
from tests.unit.doubles.access_logs import requests

SERVER = Mock(url_address="192.0.2.11")
NEW, OLD = Watched(SERVER, "green", 18080), Watched(SERVER, "blue", 8080)


def answered(status, upstream, at=None):
    return [requests(9, status, "/news", each, time=at or time(), to=upstream) for each in "abcde"]


class Site:
    """A load balancer's log before and after the cutover, and the journey on both releases."""

    def __init__(self):
        self.earlier = [requests(100, path="/news", time=time() - 10, to=OLD.address)]
        self.later, self.waits, self.releases = [], [], []
        self.journey_errors = {NEW: None, OLD: None}
        # The status for the kit's own requests.
        self.statuses = {NEW: 500, OLD: 200}
        self.lb, self.removed_pages, self.past_runs = Mock(), [], ()

    def read(self, back, since, until):
        if back:
            return [each for each in self.earlier if not until or each.time < until]
        return self.later

    def open_requests(self, ports):
        # nginx logs them only when they have timed out.
        if self.waits:
            self.later = answered(504, NEW.address)
        return Mock(waits=self.waits)

    def visits(self, instance):
        error = self.journey_errors[instance]
        return Mock(
            find_journey_error=lambda: error,
            find_journey_error_once=lambda: error,
            answer=lambda path: ProbeResponse(self.statuses[instance]),
        )

    def watch(self, cutover=0, move=None):
        facts = {self.lb: HostFacts(past_runs=self.past_runs)}
        run = Mock(first_facts=facts, cluster=Mock(lb=[self.lb]), lease=Mock(lost_on=None))
        run.record = RunRecord(releases=self.releases)
        run.settings.configure_mock(removed_pages=self.removed_pages, read_timeout=60)
        return watching.Watch(run, [NEW], [] if move else [OLD], cutover, move)


@pytest.fixture
def site(monkeypatch):
    site = Site()
    for module in ("watching", "witness"):
        name = f"session_cluster.rollout.watch.{module}.look_at"
        monkeypatch.setattr(name, lambda *_, **__: SlotSnapshot(4711))
    monkeypatch.setattr(watching, "AccessLog", lambda *_: site)
    monkeypatch.setattr(watching, "WATCH_POLL_SECONDS", 0)
    monkeypatch.setattr(watching, "JOURNEY_SECONDS", 0.001)
    monkeypatch.setattr(Watched, "visits", lambda instance, run: site.visits(instance))
    return site


@pytest.mark.parametrize(("upstream", "is_faulty"), [(NEW.address, True), ("-", False)])
def test_maintenance_page_is_no_error_of_the_release(site, upstream, is_faulty):
    watch = site.watch()
    site.later = answered(503, upstream)
    assert bool(watch.verdict(0)) == is_faulty


@pytest.mark.parametrize(("removed", "is_faulty"), [([], True), (["/ne*"], False)])
def test_page_may_be_missing_if_it_was_removed_on_purpose(site, removed, is_faulty):
    site.removed_pages, site.statuses[NEW] = removed, 404
    watch = site.watch()
    site.later = answered(404, NEW.address)
    assert bool(watch.verdict(0)) == is_faulty


def test_repeated_watch_compares_with_the_requests_before_the_interrupted_run(site):
    cutover = int(time()) - 7200
    before = requests(100, time=cutover - 10, to=OLD.address)
    site.earlier = [before, *answered(500, NEW.address, at=cutover + 10)]
    assert Rate.of(site.watch(cutover).of_new.usual) == (0, 100)


@pytest.mark.parametrize(("waits", "is_faulty"), [([6, 7, 8], True), ([], False)])
def test_watch_lasts_until_waiting_requests_have_ended(site, waits, is_faulty):
    watch, site.waits = site.watch(), waits
    watch.began -= 60
    assert bool(watch.verdict(0)) == is_faulty


@pytest.mark.parametrize(("process", "is_faulty"), [(0, True), (4711, False)])
def test_watch_lasts_until_a_jvm_has_recovered_from_a_lack_of_memory(
    site, monkeypatch, process, is_faulty
):
    watch = site.watch()
    looks = iter([SlotSnapshot(4711, is_short_of_memory=True)] * 50)
    monkeypatch.setattr(watching, "look_at", lambda *_: next(looks, SlotSnapshot(process)))
    assert bool(watch.verdict(0)) == is_faulty


@pytest.mark.parametrize("old_error", ["no Redis", None])
def test_failing_release_stays_only_if_the_previous_one_fails_too(site, old_error):
    site.journey_errors = {NEW: "no Redis", OLD: old_error}
    assert bool(site.watch().verdict(0).stays) == bool(old_error)


@pytest.mark.parametrize("is_resumed", [False, True])
@pytest.mark.parametrize(
    ("work", "has_failed", "errors"),
    [("deploy", True, 0), ("rollback", False, 0), ("deploy", False, 45)],
)
def test_errors_of_a_rolled_back_release_are_no_baseline(
    site, is_resumed, work, has_failed, errors
):
    site.earlier += answered(500, OLD.address, at=time() - 100)
    site.past_runs = (PastRun(time() - 110, time() - 90, has_failed, work),)
    usual = site.watch(int(time()) if is_resumed else 0).of_new.usual
    assert Rate.of(usual) == (errors, 100 + errors)


@pytest.mark.parametrize(("seconds_ago", "is_faulty"), [(3, True), (30, False)])
def test_requests_between_the_cutover_and_the_watch_count(site, seconds_ago, is_faulty):
    site.releases.append(Serving(time() - 5, NEW.address, "jar2", "jar2.a", Profile.STICKY))
    site.later = answered(500, NEW.address, at=time() - seconds_ago)[:1]
    watch = site.watch()
    site.later = []
    assert bool(watch.verdict(0)) == is_faulty


def test_second_watch_counts_the_requests_that_the_old_jvm_has_forwarded(site):
    watch = site.watch(move=watching.Move(time() - 5, [OLD]))
    site.later = answered(200, OLD.address, at=time() - 3)
    watch.verdict(0)
    assert Rate.of(watch.of_new.usual).requests == 100 and watch.of_new.requests[:5] == site.later


@pytest.mark.parametrize("subject", ["the access log", "green"])
def test_watch_fails_without_a_rollback_if_it_has_no_answer(site, monkeypatch, subject):
    watch, silence = site.watch(), NoReply("the connection was lost")
    if subject == "green":
        monkeypatch.setattr(watching, "look_at", lambda *_: silence)
    else:
        site.later = silence
    verdict = watch.verdict(0)
    assert subject in verdict.fault and silence.reason in verdict.fault and verdict.stays


@pytest.mark.parametrize(
    ("has_visitors", "migrations", "stays"),
    [(True, {}, False), (False, {}, True), (True, {"V2": "ran"}, True)],
)
def test_errors_on_the_old_jvm_fail_the_release(site, has_visitors, migrations, stays):
    site.statuses = {NEW: 200, OLD: 500}
    watch = site.watch()
    watch.run.record.migrations = migrations
    watch.find_harm = (lambda: None) if has_visitors else None
    site.later = answered(500, OLD.address)
    verdict = watch.verdict(0)
    assert "now fail on the previous release" in verdict.fault and bool(verdict.stays) == stays


@pytest.mark.parametrize(("earlier", "later"), [(500, 500), (200, 502)], ids=["fix", "crash"])
def test_release_is_not_blamed_for_other_errors_on_the_old_jvm(site, earlier, later):
    site.earlier += answered(earlier, OLD.address, at=time() - 20)[:1]
    site.statuses = {NEW: 200, OLD: later}
    watch = site.watch()
    site.later = answered(later, OLD.address)
    assert watch.verdict(0) is None


def test_outage_fails_the_watch_although_it_has_ended(site):
    errors = iter(["no Redis"])
    site.journey_errors[OLD] = "no Redis"
    watch = site.watch()
    watch._find_journey_error = lambda wait: next(errors, None)
    assert "no Redis" in watch.verdict(0.05).stays


@pytest.mark.parametrize(("has_requests", "ends_early"), [(False, True), (True, False)])
def test_watch_of_a_swap_ends_early_without_requests(site, has_requests, ends_early):
    watch = site.watch()
    site.later = answered(200, NEW.address, at=time() + 60) * has_requests
    assert watch.verdict(0.2 if has_requests else 600, needs_requests=True) is None
    assert watch.has_ended_early == ends_early


@pytest.mark.parametrize(
    ("revision", "profile", "is_repeated", "needs_requests", "owes_watch"),
    [
        ("jar1.b", "clustered", False, True, False),
        ("jar2.b", "clustered", True, True, True),
        ("jar2.b", "clustered", False, False, False),
        ("jar1.b", "sticky", False, False, False),
    ],
    ids=["swap", "swap with a new JAR", "the same in place", "new settings"],
)
def test_only_a_swap_cuts_a_watch_short_and_a_new_jar_still_gets_a_whole_one(
    monkeypatch, revision, profile, is_repeated, needs_requests, owes_watch
):
    watch = Mock(new=[NEW], suspect=NEW, has_ended_early=needs_requests)
    watch.verdict.return_value = None
    monkeypatch.setattr(checks, "Watch", lambda *_: watch)
    monkeypatch.setattr(checks, "survival_check_of", Mock())
    old = Slot("app1", "blue", revision="jar1.a", profile=Profile.STICKY)
    new = Slot("app1", "green", revision=revision, profile=Profile(profile))
    rollout_checks = checks.Checks(Mock(), Mock(), Mock())
    rollout_checks.watch([new], [old], is_repeated=is_repeated)
    assert watch.verdict.call_args.args[1] == needs_requests
    assert rollout_checks.owes_watch == owes_watch


def test_failed_journey_on_the_old_jvm_fails_the_release(site):
    watch = site.watch()
    watch.find_harm = lambda: "the previous release fails"
    assert watch.verdict(0) == watching.WatchVerdict("the previous release fails")
