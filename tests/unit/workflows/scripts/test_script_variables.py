"""Every shell script gets the variables and the functions that it uses."""

import fnmatch
import re
from collections import Counter
from collections.abc import Mapping
from functools import cache
from importlib import import_module
from pathlib import Path

import pytest
from pyinfra.context import ctx_host

from roles.agent.entry import filled, inputs_of
from roles.agent.queries.search_log import Log, Search
from roles.app import steps as app
from roles.engine.folders import PACKAGES
from roles.engine.scripts import AGENT_CALL, ENTRY_WRAPPERS, FULL_DISK_CHECK, PART
from roles.engine.ssh import streaming
from roles.engine.steps import changes, held_locks, waiting
from roles.engine.steps.lock import LockAction, new_lock
from roles.lb import steps as lb
from roles.lb.access_log import AccessLog
from roles.lb.upstream import ProxiedApp
from roles.redis import steps as redis
from roles.redis import tls_steps as redis_tls
from roles.system import steps as package_lists
from session_cluster.commands.deploy import differences
from session_cluster.commands.deploy.app_user import app_user_error
from session_cluster.commands.deploy.separate_folders import separate_folder_harms
from session_cluster.commands.init.checking import ADDRESSES_SCRIPT
from session_cluster.commands.logs.streams import Stream
from session_cluster.commands.retire import steps as retiring
from session_cluster.commands.retire.settings import RetireSettings
from session_cluster.features.baseline import steps as baseline
from session_cluster.features.firewall import rules as firewall
from session_cluster.features.migrations.analysis.migration import Migration
from session_cluster.features.migrations.stored import read_list
from session_cluster.rollout.watch.witness import Watched, look_at
from session_cluster.shared.cluster.connections import opening_advice
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.history.reading import read_history
from session_cluster.shared.visits import in_redis
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.lb import backends
from tests.unit.doubles.shell_scripts import text_of_script
from tests.unit.doubles.steps_of_redis import back_up_and_restore, fail_over, keep_on_several, renew
from tests.unit.doubles.steps_of_servers import (
    bring,
    forget_on_a_draining_slot,
    get_certificates,
    move_in,
    patch_and_monitor,
    rehearse,
    share_an_address,
    start_a_slot,
)

NAMES = sorted(path.stem for each in PACKAGES for path in each.glob("**/scripts/*.sh"))
USED_NAME = re.compile(r"\$\{?([a-z][a-z0-9_]*)")
ASSIGNED_NAME = re.compile(r"\b([a-z][a-z0-9_]*)=|\bfor (\w+) in\b|\bread (?:-r )?([\w ]+)")
# awk has variables of its own.
AWK = re.compile(r"awk '[^']*'")
COMMENT = re.compile(r"(?:^| )# .*$", re.MULTILINE)
CALL = re.compile(
    r"(?:^|[;|&({!]|\b(?:if|then|else|do|while|until)) *(\w+)(?=[ ;)]|$)", re.MULTILINE
)
DEFINITION = re.compile(r"(\w+)\(\) [{(]")
FUNCTION = re.compile(r"^(\w+)\(\) (?:\{ [^\n]* \}$|[{(]$.*?^[})]$)", re.MULTILINE | re.DOTALL)


def without_unused_functions(text: str) -> str:
    """Return a script without the functions of its parts that it doesn't call."""
    text = COMMENT.sub("", text)
    words = Counter(re.findall(r"\w+", text))
    for name, body in {found[1]: found[0] for found in FUNCTION.finditer(text)}.items():
        # facts.sh calls these by the name of a role.
        if not re.match("print_.*_health", name) and words[name] == 1:
            return without_unused_functions(text.replace(body, ""))
    return text


def shell_of(script: str) -> str:
    """Return a script without the agent's program."""
    return text_of_script(script, {}).rpartition("\nmain() {\n")[2]


@cache
def used(script: str) -> set[str]:
    """Return the variables that a script uses with its parts."""
    return set(USED_NAME.findall(without_unused_functions(AWK.sub("", shell_of(script)))))


@pytest.fixture
def passed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    """Return hosts that have recorded each script, and the variables that the kit passes to it."""
    hosts = AnsweringHosts(monkeypatch)
    monkeypatch.setattr(changes, "reconnect", lambda host: None)
    hosts.answers["retire"] = ["user root", "knows"]
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")))
    lb1, server, redis_host = run.cluster.lb[0], run.cluster.app[0], run.cluster.every_redis[0]
    host = run.host(server)
    run.inventory.state.config.DIFF = True
    routing, artifact = lb.Routing([lb1], backends(), ProxiedApp()), run.decision.artifact
    differences.show_differences(run, routing)
    lb.announce(run, lb1, routing)
    lb.load(run, lb1, routing)
    in_redis.forget(run, ["spring:session:sessions:1"])
    in_redis.refused_sessions(run, 1)
    with_more = hosts.run(redis_key_prefixes=["prices::"], app_folders=["/srv/uploads"])
    in_redis.clear_caches(with_more)
    list(separate_folder_harms(with_more))
    hosts.failing = {"app_folders"}
    (create,) = app.create_app_folders._inner(with_more, server)
    hosts.failing = set()
    create.function(host.state, host, *create.args)
    app_user_error((hosts.run(app_user="ubuntu"), server))
    package_lists.refresh(host.state, host, run)
    changes.run_step(host.state, host, run, changes.COMMAND_SCRIPT, {"command": "true"})
    monkeypatch.setattr(changes, "reconnect", lambda host: None)
    with ctx_host.use(host):
        (apply_rules,) = firewall.install_final_rules(run, server)
        apply_rules.execute(host.state, host, {})
    waiting.current_holder(run, server)
    held_locks.lock_script(host, run.paths, new_lock("deploy"), LockAction.TAKE)
    read_history(run, [server])
    with ctx_host.use(host):
        *_, unpack = app.install_release._inner(run, server, artifact)
        unpack.execute(host.state, host, {})
        (archive,) = app.archive_classes._inner(run, server, artifact)
        archive.execute(host.state, host, {})
    hosts.script_text(ADDRESSES_SCRIPT, {})
    look_at(run, Watched(server, "blue", 8080))
    run.journeys.read(server, "0ld.1")
    AccessLog(run, lb1, "0 0").read()
    monkeypatch.setattr(streaming, "streaming_script", hosts.streaming_script)
    Stream(host, pytest.fail).run(Paths("site").layout, Log(""), Search())
    opening_advice(lambda *asked: run.ask(*asked).lines, lb1, [80], None)
    read_list(
        run,
        server,
        "0ld.1",
        [Migration("1", "V1__a.sql", "db/V1__a.sql", "sum")],
    )
    bring(hosts)
    move_in(hosts, tmp_path)
    rehearse(hosts)
    forget_on_a_draining_slot(hosts)
    patch_and_monitor(hosts, monkeypatch)
    start_a_slot(hosts)
    with ctx_host.use(host):
        with_baseline = hosts.run(app_jar=str(tmp_path / "site.jar"), baseline=True)
        (apply_baseline,) = baseline.apply._inner(run=with_baseline, member=server)
        apply_baseline.execute(host.state, host, {})
    get_certificates(hosts, str(tmp_path / "site.jar"))
    with ctx_host.use(host):
        list(retiring.retire._inner(retirement=RetireSettings(app_name="site")))
    share_an_address(hosts, monkeypatch)
    keep_on_several(hosts, monkeypatch, str(tmp_path / "site.jar"))
    fail_over(hosts, monkeypatch)
    back_up_and_restore(hosts, monkeypatch)
    encrypted = hosts.run(app_jar=str(tmp_path / "site.jar"), redis_tls=True)
    renew(hosts, str(tmp_path / "site.jar"))
    with ctx_host.use(run.host(redis_host)):
        list(redis.configure._inner(run.redis, redis_host, position=0))
        (set_protocols,) = redis_tls.set_protocols._inner(encrypted.redis, redis_host, is_last=True)
        set_protocols.execute(host.state, host, {})
    return hosts


def assert_every_script_gets_its_variables(passed: dict[str, Mapping[str, str]]) -> None:
    assert set(NAMES) <= set(passed), "the fixture `passed` must run every script"
    for script, variables in passed.items():
        for entry in AGENT_CALL.findall(text_of_script(script, {})):
            for kind in inputs_of(import_module(f"roles.agent.{entry}").main):
                filled(kind, variables)
    for script in NAMES:
        assigned = ASSIGNED_NAME.findall(shell_of(script))
        own = {name for names in assigned for group in names for name in group.split()}
        assert used(script) <= {*passed[script], *own, "agent_program", "agent_python"}, script


def assert_scripts_declare_what_they_get_and_use(passed: AnsweringHosts) -> None:
    # The engine adds these.
    common = {*Paths("site").variables, "lock_id", "busy_timeout", "trial_seconds"}
    for name in NAMES:
        declared = set(passed.scripts[name].inputs.split())
        assert declared == set(passed.given[name]) - common, name
        assert declared <= set(re.findall(r"\w+", text_of_script(name, {}))), name


def test_scripts_get_exactly_the_variables_that_they_use(passed: AnsweringHosts) -> None:
    assert_every_script_gets_its_variables(passed.given)
    assert_scripts_declare_what_they_get_and_use(passed)


def test_scripts_include_the_functions_that_they_call():
    texts = {script: AWK.sub("", shell_of(script)) for script in NAMES}
    defined = {script: set(DEFINITION.findall(text)) for script, text in texts.items()}
    # A function with a one-word name can't be told from a word in a message.
    functions = {name for names in defined.values() for name in names if "_" in name}
    missing = {
        (script, name)
        for script, text in texts.items()
        for name in CALL.findall(without_unused_functions(text))
        if name in functions - defined[script]
    }
    assert sorted(missing) == []


def test_every_part_is_included_by_a_script() -> None:
    parts = {
        str(path.relative_to(each))
        for each in PACKAGES
        for path in each.glob("**/scripts/parts/*.sh")
    }
    texts = [
        path.read_text(encoding="utf-8")
        for each in PACKAGES
        for path in each.glob("**/scripts/**/*.sh")
    ]
    texts += [*ENTRY_WRAPPERS.values(), FULL_DISK_CHECK]
    patterns = {part for text in texts for part in PART.findall(text) if "/parts/" in part}
    assert [each for each in patterns if not fnmatch.filter(parts, each)] == []
    assert {part for each in patterns for part in fnmatch.filter(parts, each)} == parts
