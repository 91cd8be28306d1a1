"""The sample of live sessions, and the removal of its copies."""

from dataclasses import replace
from uuid import uuid4

import pytest

from roles.engine.scripts import ScriptResult
from session_cluster.features.rehearsal import copies
from session_cluster.features.rehearsal.copies import RehearsalError, delete_copies, make_copies
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.rehearsing_site import SESSIONS

pytestmark = pytest.mark.thorough


def test_sample_has_recent_large_small_and_rare_sessions_but_no_ended_ones(site):
    site.add(600, "ordinary", seconds=1000)
    site.add(3, "a recent one", seconds=1800)
    site.add(1, "large" * 100, seconds=600)
    site.add(1, "s", seconds=600)
    site.add(1, "uncommon!", seconds=600, field="sessionAttr:rare")
    site.add(1, "ended" * 200, seconds=290)
    own, *of_other_tests = site.add(3, "own")
    run = site.hosts.run(rehearsal_sessions=12)
    run.test_sessions.update(SESSIONS + each for each in (*of_other_tests, "missing"))
    made, live = make_copies(run, own)
    values = "\n".join(site.redis.ask("hvals", SESSIONS + each.trial) for each in made).split("\n")
    assert (len(made), live) == (12, 606)
    assert values.count("a recent one") == 3 and {"large" * 100, "s", "uncommon!"} < set(values)
    assert all(int(site.redis.ask("ttl", SESSIONS + each)) > 0 for each in made[0][:2])


def test_copies_evict_no_session(site):
    site.add(100, "x" * 100_000)
    before = site.content()
    site.redis.ask("config", "set", "maxmemory", "20mb", "maxmemory-policy", "volatile-ttl")
    made, _ = make_copies(site.hosts.run(), "own")
    assert 0 < len(made) < 30
    assert site.content() > before


@pytest.mark.parametrize("member", ['"{}"', "t${}"], ids=["JSON", "Java"])
@pytest.mark.parametrize("is_interrupted", [False, True])
def test_nothing_stays_of_copies_that_the_app_has_indexed_or_renamed(site, member, is_interrupted):
    def index(session):
        site.redis.ask("set", f"{SESSIONS}expires:{session}", "")
        site.redis.ask("sadd", f"spring:session:index:{session}", member.format(session))
        site.redis.ask("zadd", f"{SESSIONS}expirations", "1", member.format(session))

    for session in site.add(2):
        index(session)
    before, run, renamed = site.content(), site.hosts.run(), str(uuid4())
    (first, second), _ = make_copies(run, "own")
    site.redis.ask("rename", SESSIONS + second.trial, SESSIONS + renamed)
    index(first.trial)
    index(renamed)
    if is_interrupted:
        site.shell(site.later.replace(f"copy_seconds={copies.COPY_SECONDS}", "copy_seconds=0"))
    else:
        delete_copies(run)
    assert site.content() == before
    assert site.redis.password not in site.printed


def test_redis_that_allows_no_scripts_is_reported(site):
    site.user = cluster().settings.app_name
    with pytest.raises(RehearsalError, match="redis1: Redis answered: NOPERM"):
        make_copies(site.hosts.run(), "own")


def test_only_the_host_that_makes_the_copies_must_succeed(site, monkeypatch):
    run, run_script = site.hosts.run(), copies._change
    (primary,), others = run.cluster.redis, run.cluster.app

    def reject_except_on_primary(run, access, script, variables):
        if access.member == primary:
            return run_script(run, access, script, variables)
        return ScriptResult(script.name == "background", ["live 2", "Redis answered: NOREPLICAS"])

    monkeypatch.setattr(copies, "_change", reject_except_on_primary)
    run.cluster = replace(run.cluster, every_redis=(*others, primary))
    site.add(3)
    made, live = make_copies(run, "own")
    assert (len(made), live) == (3, 3)
    site.redis.ask("config", "set", "min-replicas-to-write", "1")
    with pytest.raises(RehearsalError, match="NOREPLICAS"):
        make_copies(run, "own")
