"""The runs in the audit logs of all kit versions, and the revisions that a rollback can reach."""

import gzip
import json
import subprocess
from functools import partial

import pytest

from session_cluster.shared.history.entries import installing_run, parse_entries
from session_cluster.shared.history.wording import entry_lines
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.shell_scripts import text_of_script
from tests.unit.doubles.short_facts import with_replies
from tests.unit.doubles.ssh_server import Shell
from tests.unit.doubles.ssh_site import Site


def at(day, second=0):
    return f"2026-03-{day:02}T10:00:{second:02}+00:00"


def line(day, old, new, what="deploy", outcome="succeeded", who="ann@laptop", **newer):
    """Return an entry of kit 0.1.0, plus the fields that `newer` kit versions write."""
    change = {
        "from": {"app1": {"release": old, "profile": old and "sticky"}},
        "to": {"release": new, "profile": "clustered"},
    }
    head = {"time": at(day, 30), "who": who, "what": what, "began": at(day)}
    return json.dumps({**head, **change, **newer, "outcome": outcome})


def abandoned(day):
    lock = {"id": "1", "holder": "ann@laptop", "since": at(day), "what": "deploy of shop b, sticky"}
    return json.dumps({"outcome": "abandoned", "lock": lock})


def unlock(day, second):
    fields = {"time": at(day, second), "who": "bo@pc", "what": "unlock", "outcome": "succeeded"}
    return json.dumps(fields)


def shown(lines, effects=()):
    return [text for entry in parse_entries(lines, effects)[0] for text in entry_lines(entry)]


def test_each_run_is_listed_once_and_shows_what_it_has():
    newest = line(5, "a", "b", versions={"a": "1.9", "b": "1.10"}, commit="3f9c2ab0" * 5)
    failed = line(2, "a", "b", outcome="failed: app1: not ready")
    first_host = [line(1, None, "a"), failed, abandoned(3), unlock(4, 1), newest]
    second_host = [abandoned(2), abandoned(3), unlock(4, 2), newest]
    effect = json.dumps({"began": at(5), "who": "ann@laptop", "effect": "Requests: 7 served."})
    assert shown([*first_host, *second_host], [effect, effect]) == [
        "2026-03-05 10:00:00 UTC  deploy by ann@laptop, commit 3f9c2ab03f: succeeded",
        "    1.9 (a) → 1.10 (b), sticky → clustered",
        "    Requests: 7 served.",
        "2026-03-04 10:00:02 UTC  unlock by bo@pc: succeeded",
        "2026-03-03 10:00:00 UTC  deploy of shop b, sticky by ann@laptop: abandoned",
        "    It ended without releasing the deploy lock, so its result is unknown.",
        "2026-03-02 10:00:00 UTC  deploy by ann@laptop: failed",
        "    Tried a → b, sticky → clustered",
        "    app1: not ready",
        "2026-03-01 10:00:00 UTC  deploy by ann@laptop: succeeded",
        "    a, clustered",
    ]


def test_entry_that_was_cut_off_hides_no_other_and_yields_to_a_whole_copy():
    first, second = line(1, None, "a"), line(2, "a", "b")
    damaged = first[: first.index('"began"') + 12] + second
    outcomes = [
        [each.outcome for each in parse_entries(lines)[0]]
        for lines in ([damaged], [damaged, first])
    ]
    assert outcomes == [["succeeded", "unknown"], ["succeeded", "succeeded"]]


@pytest.mark.parametrize(
    "text",
    ["\0\0", "caf\udce9", "[1]", '{"time": 3}', "[" * 5000, '{"outcome": "abandoned", "lock": }'],
)
def test_line_that_names_no_run_is_counted(text):
    entries, skipped = parse_entries([text, line(1, None, "a")])
    assert (len(entries), skipped) == (1, 1)


def test_restore_on_several_hosts_is_one_run_but_hides_no_failure():
    outcomes = {1: "failed: no room", 20: "succeeded", 50: "succeeded"}
    lines = [
        json.dumps({"time": at(1, second), "what": "restore", "outcome": outcome})
        for second, outcome in outcomes.items()
    ]
    assert [each.outcome for each in parse_entries(lines)[0]] == ["succeeded", "failed"]


def test_text_from_a_host_cannot_control_the_terminal():
    lines = shown([line(1, "\x1b[2J", "b", who="\x1b]0;x\a", outcome="failed: a\nb\udce9")])
    assert len(lines) == 3 and all(map(str.isprintable, lines))


@pytest.mark.parametrize(
    ("later", "day"),
    [
        ([line(3, "b", "b"), line(4, "b", "b", "drain")], 2),
        ([line(3, "b", "c", outcome="failed: app1: not ready")], 2),
        ([line(3, "b", "c"), line(4, "c", "b", "rollback")], 4),
        ([line(3, "b", "c"), abandoned(4), line(5, "b", "b"), line(6, "b", "b")], 5),
        ([line(3, "b", "c"), abandoned(4)], None),
    ],
)
def test_running_release_is_credited_to_the_run_that_installed_it(later, day):
    entries, _ = parse_entries([line(1, None, "a"), line(2, "a", "b"), *later])
    found = installing_run(entries, "app1", "b")
    assert (found and found.began.day) == day


def printed_by_host(folder, latest_rollouts=""):
    paths = {"audit_log": str(folder / "shop.log"), "effects_file": str(folder / "effects")}
    script = text_of_script("past_runs", {**paths, "latest_rollouts": latest_rollouts})
    return subprocess.check_output(["sh", "-c", script], text=True).splitlines()


def test_host_prints_its_rotated_logs_and_names_a_damaged_one(tmp_path):
    assert printed_by_host(tmp_path) == []
    runs = [line(1, None, "a"), line(2, "a", "b"), line(3, "b", "b", "drain")]
    (tmp_path / "shop.log").write_text(runs[2])
    (tmp_path / "shop.log.1.gz").write_bytes(gzip.compress(b"lost")[:10])
    (tmp_path / "shop.log.2.gz").write_bytes(gzip.compress(f"{runs[1]}\n".encode()))
    (tmp_path / "shop.log-20260301").write_text(f"{runs[0]}\n")
    (tmp_path / "effects").write_text("{}\n")
    others = {f"damaged {tmp_path}/shop.log.1.gz", "effect {}"}
    assert set(printed_by_host(tmp_path)) == {*(f"run {each}" for each in runs), *others}
    assert printed_by_host(tmp_path, "1")[-1] == f"run {runs[1]}"


# The facts and the audit log of a server that has run the release b with two sets of settings.
STORED = [
    *(
        "release b",
        "revision b.2",
        "installed a",
        "installed b",
        "versions a 1.9",
        "versions b 1.10",
    ),
    *(f"history {name}" for name in ("gone.1", "a.1", "b.1", "b.2")),
    *(f"revisions {name} {name[:-2]} sum clustered" for name in ("gone.1", "a.1", "b.1", "b.2")),
    f"run {line(1, None, 'a')}",
    f"run {line(2, 'a', 'b', revision='b.1', who='bo@pc')}",
    f"run {line(3, 'b', 'b', revision='b.2')}",
    f"run {line(4, 'b', 'b', revision='b.2')}",
]
SERVER = partial(Shell, "\n".join([FRESH_HOST, *with_replies(STORED), ""]))
REVISIONS_OF_B = """\
  b.2  version 1.10, clustered, running
    first deployed 2026-03-03 10:00:00 UTC by ann@laptop
  b.1  version 1.10, clustered, a plain rollback restores this one
    first deployed 2026-03-02 10:00:00 UTC by bo@pc
"""


@pytest.mark.thorough
def test_history_names_an_unreachable_host_and_shows_the_others(tmp_path):
    site = Site(tmp_path)
    result = site.run("history.py", app1=SERVER, app2=SERVER, redis1=SERVER)
    assert result.returncode == 1 and f"lb1 {site.advice}" in result.stdout
    assert REVISIONS_OF_B in result.stdout and "1.9 (a) → 1.10 (b)" in result.stdout
    found = json.loads(site.run("--json", "history.py", app1=SERVER).stdout)
    assert [each["who"] for each in found["runs"]] == [*["ann@laptop"] * 2, "bo@pc", "ann@laptop"]
    assert [each["revision"] for each in found["rollback_targets"]] == ["b.2", "b.1", "a.1"]
    assert sorted(found["unread_hosts"]) == ["app2", "lb1", "redis1"]


@pytest.mark.thorough
def test_status_says_who_deployed_the_running_release(tmp_path):
    rows = json.loads(Site(tmp_path).run("--json", "status.py", app1=SERVER).stdout)
    known = [(row["host"], row["deployed_at"], row["deployed_by"]) for row in rows]
    assert [each for each in known if each[1]] == [("app1", at(2), "bo@pc")]


@pytest.mark.thorough
def test_rollback_to_an_ambiguous_version_lists_its_revisions(tmp_path):
    hosts = dict.fromkeys(("lb1", "app1", "app2", "redis1"), SERVER)
    result = Site(tmp_path).run("--dry", "--data=release=1.10", "rollback.py", **hosts)
    assert result.returncode == 1 and REVISIONS_OF_B in result.stderr, result.stderr
    assert "a.1" not in result.stderr
