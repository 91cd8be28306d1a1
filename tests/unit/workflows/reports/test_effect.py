"""A run's effect on visitors, on its way from the last line to `history`."""

from roles.engine.steps.held_locks import audit_entry
from roles.engine.steps.interruption import INTERRUPTED
from roles.engine.steps.run import Outcome
from session_cluster.shared.history.entries import parse_entries
from session_cluster.shared.reports.effect import store_effect
from tests.unit.doubles.held_lock import HELD


def test_stored_effect_is_found_with_the_entry_of_its_run(hosts):
    run, before = hosts.run(), ["release r1", "versions r1 1.10", "versions r0 1.9"]
    hosts.all_facts["app1"] = before
    line = audit_entry(HELD, "deploy", began=HELD.since, **run.audit(has_succeeded=True))
    run.record.summary = "Requests: 7 served."
    store_effect(run, Outcome(HELD, None, changed_or_failed=True))
    (entry,), _ = parse_entries([line], [hosts.given["lock"]["entry"]])
    assert (entry.effect, entry.revision) == ("Requests: 7 served.", run.decision.revision)
    assert entry.before["app1"].version == "1.10"


def test_ctrl_c_and_a_run_with_nothing_to_do_wait_for_no_host(hosts):
    run = hosts.run()
    store_effect(run, Outcome(HELD, None, changed_or_failed=False))
    run.record.summary = "Requests: 7 served."
    store_effect(run, Outcome(HELD, INTERRUPTED, changed_or_failed=True))
    assert "lock" not in hosts.given
