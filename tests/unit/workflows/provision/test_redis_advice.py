"""Each refusal about sessions or Redis before a rollout ends once its advice is followed.

The attempts pass through all of a run's checks, because one check may refuse another's advice.
"""

import re
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
import trustme
from pyinfra.api import Config, Inventory, State

from roles.agent.queries.redis_denials import Denials
from roles.agent.redis.facts import FoundRedis, FoundReplication, RedisUser
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from roles.engine.errors import RefusedError
from roles.redis.password_rotation import renew_passwords
from roles.system.facts import Listener
from session_cluster.commands.deploy import rollout
from session_cluster.commands.deploy.hosts import preflight_refusal
from session_cluster.commands.patch.facts import Updates
from session_cluster.commands.patch.plan import restart_error
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import refused_sessions
from tests.advice import command_in, settings_in
from tests.unit.doubles.answering_hosts import command_for
from tests.unit.doubles.certificates import make_certificate
from tests.unit.doubles.environments import variables_in
from tests.unit.doubles.examples import KEPT_REVISIONS, facts, host_facts
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST, group_data
from tests.unit.roles.redis.test_tls_certificate import files
from tests.unit.roles.redis.test_tls_plan import TLS_ONLY
from tests.unit.workflows.provision.test_redis_moves import (
    APP1,
    OTHER,
    OWN,
    REDIS,
    SEVERAL,
    WITH_TLS,
    active,
    draining,
)

DEPLOYED = host_facts([*FRESH_HOST.splitlines(), *KEPT_REVISIONS])
CACHES = {"redis_key_prefixes": ["cache:"]}
EXTERNAL = {"redis": [], "redis_address": REDIS}
TLS = {"redis_tls": True}
IN_USE = FoundRedis("runs", 12, ())
SHARED = {
    "redis_listens": 6379,
    "redis_memory_mb": 1200,
    "redis_users": (RedisUser("shop", ("shop:",)),),
}
PRIMARY = {"redis": "sum", "redis_replication": FoundReplication(True, None, False)}
# The words of the advice are followed by the settings to use.
AS_PRINTED = None
ELSEWHERE = {
    "leave the group redis empty, and set redis_address": EXTERNAL,
    "use another Redis host": {"redis": [OTHER]},
    "or deploy with": AS_PRINTED,
}


@pytest.fixture
def site(hosts, monkeypatch, tmp_path_factory):
    """Provide `run`, and `refusal`, which returns "" if a run may begin. Both take settings."""
    monkeypatch.setenv("PASSWORD", "plain")
    monkeypatch.setenv("QUOTED", 'a"b')

    def run(work="deploy", redis=(REDIS,), found=None, boot="3.5.0", packaged=None, **data):
        # The kit reads each path only once.
        folder = tmp_path_factory.mktemp("jar")
        jar = write_app(folder / "app.jar", f"spring-boot-{boot}", **packaged or {})
        names = {"lb": ["192.0.2.1"], "app": [APP1], "redis": list(redis)}
        inventory = Inventory(
            (list({name: 0 for each in names.values() for name in each}), group_data("all")),
            override_data={"app_jar": str(jar), **data},
            **{group: (members, group_data(group)) for group, members in names.items()},
        )
        State(inventory, Config())
        known = ({} if work == "deploy" else {APP1: DEPLOYED}) | (found or {})
        monkeypatch.setattr(Run, "facts", lambda _, member: known.get(member.name, facts()))
        return Run(inventory, command_for(work))

    def refusal(**given):
        try:
            attempt = run(**given)
            if obstacles := preflight_refusal(attempt):
                return obstacles
            assert attempt.decision.profile
        except RefusedError as error:
            return str(error)
        return ""

    return SimpleNamespace(run=run, refusal=refusal)


def on_redis(**found):
    return {"found": {REDIS: facts(**found)}}


def two_primaries(*votes):
    """Return the first two hosts as primaries with sessions; a host without a vote is retired."""
    found = {
        host: facts(**PRIMARY, sessions_in_redis=int(host != SEVERAL[2]), sentinel_primary=vote)
        for host, vote in zip(SEVERAL, votes, strict=True)
        if vote
    }
    return {"redis": SEVERAL, "found": found}


def in_jar(line, boot="3.5.0"):
    ways = {
        "Remove it": {"packaged": {}},
        "such as application-dev": {"packaged": {"application-dev": line}},
    }
    return {"boot": boot, "packaged": {"application": line}}, ways


def owned(name, setting, value):
    ways = {f"use {setting}": {"spring_properties": {}, setting: value}}
    return {"spring_properties": {name: value}}, ways


# Words of the refusal: what provokes it, and the change for each piece of its advice.
REFUSALS = {
    "loses sessions": (
        {"session_profile": "local"},
        {": set": AS_PRINTED, '"sticky"': {"session_profile": "sticky"}},
    ),
    "remove one of the two": ({"redis_address": OTHER}, {"group redis": {"redis": []}}),
    "has no hosts": (
        {"redis": [], **CACHES},
        {"add one": {"redis": [REDIS]}, "set redis_address": EXTERNAL, "deploy with": AS_PRINTED},
    ),
    "has two hosts": (
        {"redis": SEVERAL[:2]},
        {"Use one": {"redis": [REDIS]}, "or three": {"redis": SEVERAL}},
    ),
    "without a scheme": (
        EXTERNAL | {"redis_address": f"{REDIS}:7000"},
        {"belongs in redis_port": EXTERNAL | {"redis_port": 7000}},
    ),
    "redis_address is empty": (
        {"redis_password_from": "PASSWORD"},
        {"Remove it": {"redis_password_from": ""}, "set redis_address": EXTERNAL},
    ),
    "redis_password_from is empty": (
        EXTERNAL | {"redis_user": "shop"},
        {"set it to the name": {"redis_password_from": "PASSWORD"}},
    ),
    "has a space, a quote": (
        EXTERNAL | {"redis_password_from": "QUOTED"},
        {"give Redis another one": {"redis_password_from": "PASSWORD"}},
    ),
    "clearing a cache": ({"redis_key_prefixes": ["spring:"]}, {"don't overlap": CACHES}),
    "is no majority": (
        {"redis": SEVERAL, "without": ",".join(SEVERAL[1:])},
        {"Bring one up": {"without": SEVERAL[2]}},
    ),
    "has spring.session.timeout": owned("spring.session.timeout", "session_timeout", "45m"),
    "redis.namespace": owned("spring.session.redis.namespace", "session_namespace", "shop"),
    "has spring.data.redis.port": owned("spring.data.redis.port", "redis_port", 7000),
    "overrides the Redis host": in_jar("spring.data.redis.url=redis://elsewhere"),
    "store-type=none": in_jar("spring.session.store-type=none", boot="2.7.0"),
    "excludes": in_jar(f"spring.autoconfigure.exclude={REDIS_AUTO_CONFIGURATIONS[0]}"),
    "can't trust the CA": (
        {"boot": "3.0.0", **TLS},
        {"to 3.1": {"boot": "3.1.0"}, "deploy with": AS_PRINTED},
    ),
    "can't log in to Sentinel": (
        {"boot": "2.6.0", "redis": SEVERAL},
        {"to 2.7": {"boot": "2.7.0"}, "use one Redis host": {"redis": [REDIS]}},
    ),
    "with a user name": (
        {"boot": "2.3.0", **CACHES},
        {"to 2.4": {"boot": "2.4.0"}, "deploy with": AS_PRINTED},
    ),
    "with 12 keys": (
        on_redis(found_redis=IN_USE) | CACHES,
        ELSEWHERE | {"needs it, set": AS_PRINTED},
    ),
    "a stopped Redis": (on_redis(found_redis=FoundRedis("stopped", 0, ())), ELSEWHERE),
    "requires a password": (on_redis(found_redis=FoundRedis("closed", 0, ())), ELSEWHERE),
    "would come back empty": (
        on_redis(found_redis=IN_USE, found_folder="/srv") | {"adopt_redis": True},
        {
            "move it to /var/lib/redis": on_redis(
                found_redis=IN_USE, found_folder="/var/lib/redis"
            ),
            "use it as redis_address": EXTERNAL,
        },
    ),
    "port 6379 is in use": (
        on_redis(listeners=(Listener(6379, "other.service", "redis-server"),)),
        {"set redis_address": EXTERNAL, "choose another redis_port": {"redis_port": 7000}},
    ),
    "Redis is too old": (
        on_redis(system="ubuntu", system_version="22.04"),
        {"Ubuntu 24.04": on_redis(system="ubuntu", system_version="24.04")},
    ),
    "it reports 99 MB": (on_redis(memory_mb=99), {"at least 100 MB": on_redis(memory_mb=100)}),
    "gives the app": (
        {"redis": [APP1], "app_heap_percent": 60, "redis_memory_percent": 60},
        {"less than 100": {"redis_memory_percent": 39}, "its own host": {"redis": [REDIS]}},
    ),
    "listens on 6379": (
        on_redis(**SHARED) | {"redis_port": 7000},
        {": set": AS_PRINTED, "its own Redis host": {"redis": [OTHER]}},
    ),
    "has 1200 MB": (
        on_redis(**SHARED) | {"redis_memory_percent": 50},
        {
            "the same percentage": {"redis_memory_percent": 60},
            "`maxmemory 1000mb`": on_redis(**SHARED | {"redis_memory_mb": 1000}),
        },
    ),
    "has the keys shop:": (
        on_redis(**SHARED) | {"session_namespace": "shop"},
        {"another prefix": {"session_namespace": "blog"}},
    ),
    "replicates with other hosts": (
        on_redis(**SHARED, sentinel_primary=REDIS),
        {"list all of those hosts": {"redis": SEVERAL}},
    ),
    "the Redis hosts use 26380": (
        on_redis(sentinel_listens=26380) | {"redis": SEVERAL},
        {": set": AS_PRINTED},
    ),
    "its Redis uses 6380": (
        TLS
        | {"redis_tls_port": 7000}
        | {"found": {REDIS: facts(redis_tls=TLS_ONLY), APP1: active(WITH_TLS)}},
        {": set": AS_PRINTED, "deploy with": AS_PRINTED},
    ),
    "accepts only TLS": (on_redis(redis_tls=TLS_ONLY) | {"work": "rollback"}, {"Use": AS_PRINTED}),
    "does not accept TLS yet": (TLS | {"work": "rollback"}, {"Use": AS_PRINTED}),
    "can't replicate from a newer": (
        {
            "redis": SEVERAL,
            "found": {
                REDIS: facts(**PRIMARY, system_version="13"),
                SEVERAL[1]: facts(system_version="13"),
            },
        },
        {"--data without=HOST if most": {"without": SEVERAL[2]}},
    ),
    "no majority of Sentinels": (
        two_primaries(*SEVERAL),
        {
            "wait until they agree": two_primaries(REDIS, SEVERAL[1], REDIS),
            "for all but one": two_primaries(REDIS, None, SEVERAL[2]),
        },
    ),
    "would keep the old passwords": (
        {"work": "rotation", "redis": SEVERAL, "without": SEVERAL[2]},
        {"with no host skipped": {"without": ""}, "one host": {"without": "", "redis": [REDIS]}},
    ),
    "runs with session_profile clustered": (
        {"work": "drain", "session_profile": "sticky"},
        {"or add": AS_PRINTED},
    ),
}


def assert_advice_works(site, problem, given, ways):
    refusal = site.refusal(**given)
    assert problem in refusal
    for words, change in ways.items():
        assert words in refusal
        advised = settings_in(refusal, after=words) if change is AS_PRINTED else change
        assert site.refusal(**given | advised) == "", words


@pytest.mark.parametrize("problem", REFUSALS)
def test_advice_ends_the_refusal(site, problem):
    assert_advice_works(site, problem, *REFUSALS[problem])


def test_advice_about_a_supplied_certificate(site, tmp_path_factory):
    def supplied(address):
        made = make_certificate(address, now=datetime.now(UTC))
        return files(tmp_path_factory.mktemp("tls"), made, made.key)

    fits, other = supplied(REDIS), supplied(OTHER)
    key = {"redis_tls_key": fits["redis_tls_key"]}
    running = {"found": {REDIS: facts(redis_tls=TLS_ONLY), APP1: active(WITH_TLS)}}
    for problem, given, ways in (
        ("is set, but needs", {"redis_tls": False}, {"needs": AS_PRINTED}),
        ("only valid together", {"redis_tls_key": ""}, {"set both": key}),
        ("does not match", {"redis_tls_key": other["redis_tls_key"]}, {"use the key": key}),
        ("redis_tls_key is", {"redis_tls_key": fits["redis_tls_certificate"]}, {"'s key": key}),
        ("the app reaches", other, {"includes this address": fits}),
        ("don't trust", running, {"deploy with": AS_PRINTED}),
        ("can't trust the CA", {"boot": "3.0.0"}, {"deploy with": AS_PRINTED}),
        ("does not accept TLS yet", {"work": "rollback"}, {"Use": AS_PRINTED}),
    ):
        assert_advice_works(site, problem, fits | given, ways)


def test_appended_root_certificate_is_accepted(site, tmp_path):
    authority, chain, key = trustme.CA(), tmp_path / "redis.pem", tmp_path / "redis.key"
    issued = authority.issue_cert(*SEVERAL)
    issued.cert_chain_pems[0].write_to_path(chain)
    issued.private_key_pem.write_to_path(key)
    given = TLS | {"redis": SEVERAL, "redis_tls_certificate": chain, "redis_tls_key": key}
    assert "append it" in site.refusal(**given)
    authority.cert_pem.write_to_path(chain, append=True)
    assert not site.refusal(**given)


@pytest.mark.parametrize("variable", ["PASSWORD", ""])
def test_password_of_an_external_redis_changes_by_a_deploy(site, variable, monkeypatch):
    given = EXTERNAL | {"redis_password_from": variable}
    refusal = site.refusal(work="rotation", **given)
    monkeypatch.setenv(re.search(r"put it into (\w+) on", refusal)[1], "renewed")
    if not variable:
        given |= settings_in(refusal, after=", set")
    assert not site.refusal(**given)
    run = site.run(**given)
    environment = variables_in(run.decision.revision_files(run.cluster.app[0])["environment"])
    assert environment["SPRING_DATA_REDIS_PASSWORD"] == "renewed"
    # A rollback must not bring back the password that has been removed.
    assert site.run(work="rollback", **given).decision.redis_password() == "renewed"


def test_rotation_works_after_the_deploy_that_it_asks_for(site):
    def rotate(**found):
        run = site.run(work="rotation", **on_redis(**found))
        return list(renew_passwords._inner(run.redis, run.cluster.redis[0]))

    with pytest.raises(RefusedError, match="deploy first"):
        rotate()
    assert not site.refusal(found={APP1: DEPLOYED})
    assert rotate(**PRIMARY, redis_secrets="sum")


def test_patch_works_once_the_oldest_redis_is_replaced(site):
    def hosts_with(primary, names):
        def host(name):
            is_primary = name == primary
            return facts(
                redis="sum",
                redis_replication=FoundReplication(
                    is_primary, None if is_primary else primary, True
                ),
                sentinel_primary=primary,
                system_version="12" if name == REDIS else "13",
            )

        return {name: host(name) for name in names}

    def patch_errors(found):
        cluster = site.run(redis=found, found=found).cluster
        known = {each: found.get(each.name, facts()) for each in cluster.members}
        errors = (restart_error(cluster, known, each, "redis", Updates()) for each in cluster.redis)
        return "".join(filter(None, errors))

    before = hosts_with(REDIS, SEVERAL)
    assert "replace it instead (docs/hosts.md)" in patch_errors(before)
    # The guide's steps: add the new host and deploy; stop the old one, remove it and deploy.
    joined = before | {OTHER: facts(system_version="13")}
    after = hosts_with(SEVERAL[1], [*SEVERAL[1:], OTHER])
    for found in (joined, after):
        assert not site.refusal(redis=found, found=found)
    assert not patch_errors(after)


@pytest.mark.parametrize("is_live", [False, True], ids=["new", "live"])
def test_denied_namespace_is_accepted_after_the_announced_steps(site, hosts, is_live):
    hosts.answers["redis_denials"] = printed(Denials(("elsewhere",)))
    found = {APP1: active(OWN)} if is_live else {}
    run = site.run(found=found, app_name="site")
    run.first_facts.update({each: run.facts(each) for each in run.members})
    denial = refused_sessions(run, 5)
    advised = settings_in(denial, after="or set")
    steps = site.refusal(found=found, **advised)
    assert bool(steps) == ("that deploy lists the steps" in denial) == is_live
    if is_live:
        sticky = settings_in(" ".join(command_in(steps, "deploy")))
        assert not site.refusal(found=found, **advised | sticky)
        drained = facts(slots=(draining(OWN).slot("active"),))
        assert not site.refusal(found={APP1: drained}, **advised)


def test_refused_run_prints_no_plan(site, monkeypatch, caplog):
    # With -y, pyinfra only collects this operation before the plan is printed.
    monkeypatch.setattr(rollout, "roll_out", lambda *_: None)
    run = site.run(found={APP1: active(OWN)}, session_namespace="shop")
    with caplog.at_level("INFO", "pyinfra"):
        rollout.apply(run, run.members[0])
    assert "would end those" in preflight_refusal(run) and not caplog.messages


@pytest.mark.parametrize("data", [{}, CACHES])
def test_rotation_advises_sticky_only_if_it_accepts_that(site, data):
    lines = [line.replace("clustered", "sticky") for line in KEPT_REVISIONS]
    found = {APP1: host_facts([*FRESH_HOST.splitlines(), *lines])}
    given = {"work": "rotation", "found": found, **data}
    refusal = site.refusal(**given)
    assert "deploy first" in refusal
    assert ("session_profile=sticky" in refusal) != bool(
        site.refusal(**given, session_profile="sticky")
    )
