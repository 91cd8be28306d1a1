"""The state that each released version has left on its hosts opens whole."""

from datetime import UTC, datetime

from roles.agent.queries.check_redis import RedisCheck
from roles.agent.redis.configuring import SharedSecrets
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.environment_file import parse_environment
from roles.agent.steps import install_slots
from roles.app.files import shared_files
from roles.app.revisions import reachable_revisions, rollback_target_revision
from roles.engine.agent import call_of
from roles.engine.facts import lines_after
from roles.redis.desired import check_call, configure_call
from roles.redis.tls_plan import trusted_ca
from roles.x509.certificate import leaf
from session_cluster.features.certificates.plan import needs_acme_certificate, needs_self_signed
from session_cluster.rollout.plan.model import Slot
from session_cluster.shared.history.entries import parse_entries
from session_cluster.shared.history.reading import PAST_RUNS_SCRIPT
from tests.unit.doubles.app_machine import AppMachine, SteppingClock
from tests.unit.doubles.redis_group import redis_run
from tests.unit.doubles.replies import read


def convert(site):
    """Run the step with which every rollout begins."""
    files = shared_files(site.cluster.settings, site.observed["addresses"]["app1"])
    shared = install_slots.Shared(file_lines(files), site.paths.earlier_shared_paths)
    result = site.run("app1", *call_of(install_slots.main, site.paths.layout, shared))
    assert result.succeeded, result.lines


def stored_environment(site):
    return parse_environment(site.host("app1").path(site.paths.environment_file).read_text())


def test_app_server_keeps_its_releases_and_settings(site):
    before, environment = site.facts("app1"), stored_environment(site)
    assert (before.release, before.profile) == (site.observed["releases"][-1], "clustered")
    convert(site)
    after = site.facts("app1")
    assert after.release == after.slot("active").release == before.release
    assert after.fingerprint == after.healthy
    reachable = reachable_revisions({"app1": after})
    assert [each.release for each in reachable] == site.observed["releases"]
    assert stored_environment(site) == environment


def test_rollback_starts_the_earlier_release_with_its_settings(site):
    stored = stored_environment(site).variables
    convert(site)
    facts = site.facts("app1")
    target = rollback_target_revision({"app1": facts}, "")
    assert target.release == site.observed["releases"][0]
    clock = SteppingClock()
    server = AppMachine(clock)
    clock.listeners += [each.tick for each in server.systemd.slots.values()]
    server.files.load(site.host("app1").root)
    name, port = ("blue", 8080) if facts.slot("active").name == "green" else ("green", 18080)
    slot = Slot("app1", name, state="active", revision=target.name, profile="clustered", port=port)
    address = site.observed["addresses"]["app1"]
    assert server.act("start", slot, how="rollback", url_address=address), server.reply
    jvm = server.systemd.at(slot.port)
    assert jvm.release == target.release
    changed = {name for name, value in stored.items() if jvm.environment.get(name) != value}
    assert changed <= {"SERVER_PORT", "SPRING_CONFIG_ADDITIONALLOCATION"}


def test_audit_log_lists_both_deploys(site):
    lines = site.run("app1", PAST_RUNS_SCRIPT, {"latest_rollouts": ""}).lines
    entries, skipped = parse_entries(lines_after("run ", lines))
    deploys = [each for each in reversed(entries) if each.what == "deploy"]
    assert [each.after.release for each in deploys] == site.observed["releases"]
    assert {each.outcome for each in deploys} == {"succeeded"} and not skipped


def test_load_balancer_keeps_its_upstream_and_its_certificate(site):
    facts, settings = site.facts("lb1"), site.cluster.settings
    serving = {each.address.rpartition(":")[0] for each in facts.upstream if not each.down}
    assert serving == {site.observed["addresses"]["app1"]}
    if settings.uses_tls:
        assert leaf(facts.certificate) == leaf(site.observed["certificate"].encode())
    then = datetime.fromtimestamp(site.observed["time"], UTC)
    assert not needs_self_signed(settings, facts, then)
    assert needs_acme_certificate(settings, facts, then) == (settings.tls != "acme")


def test_redis_keeps_its_sessions_and_the_apps_login_without_a_restart(site):
    facts, member = site.facts("redis1"), site.cluster.member("redis1")
    assert facts.redis_answers and facts.sessions_in_redis == len(site.observed["sessions"])
    assert facts.sentinel_primary == (member.address if site.redis_group.replicates else None)
    app = stored_environment(site)
    trusted = app.value("SPRING_SSL_BUNDLE_PEM_SESSIONCLUSTER_TRUSTSTORE_CERTIFICATE")
    assert trusted_ca(facts.redis_tls) == trusted
    assert bool(trusted) == site.cluster.settings.redis_tls

    redis = redis_run(site.redis_group, facts)
    checked = read(RedisCheck, site.run("redis1", *check_call(redis, member)).lines)
    assert not checked.reasons_to_restart
    applied = site.run("redis1", *configure_call(redis, member, SharedSecrets()))
    assert applied.succeeded, applied.lines
    calls = site.host("redis1").path("/systemctl.log").read_text().splitlines()
    assert [each for each in calls if each.startswith("restart ")] == [
        f"restart {redis.paths.redis_service_unit}"
    ]
    assert site.sessions() == site.observed["sessions"]
    login = (app.value(f"SPRING_DATA_REDIS_{part}") for part in ("USERNAME", "PASSWORD"))
    assert site.ask_redis("auth", *login) == ["OK"]
