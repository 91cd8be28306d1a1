"""The search of the access log's files, and of the journal's messages."""

import gzip
import lzma
import os
import re
import tracemalloc
from datetime import UTC, datetime
from itertools import product
from unittest.mock import Mock

import pytest

from roles.agent.access_log.reading import CHUNK
from roles.agent.log_search import app, app_file, log_file
from roles.agent.log_search.recent import recent_log
from roles.agent.log_search.search import CAUGHT_UP, ENTRY, decoded
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.queries.search_log import ALL, Log, Search, main
from roles.agent.slots.slot import read_slot
from roles.app.paths import AppPaths
from tests.unit.doubles.access_logs import line

START = 1_800_000_000


class FinishedError(Exception):
    """Ends a search that follows a log."""


class Host:
    """Runs the query. `events` happen one by one, whenever the query waits for new lines."""

    def __init__(self, folder):
        self.folder, self.said, self.events, self.read_bytes = folder, [], [], 0
        self.now = START + 100_000
        self.machine = Mock(files=Files(), say=self.said.append)
        self.machine.files.read = self._read
        self.machine.commands.lines = lambda *_: ()
        self.machine.processes.open_files = lambda _: self.opened
        self.opened = []
        self.layout = AppPaths("shop").layout._replace(
            app_logs=f"{folder}/own",
            app_state=f"{folder}/state",
            unit_file=f"{folder}/shop.service",
        )
        self.machine.clock = Mock(now=lambda: self.now, sleep=self._sleep)

    def _read(self, *arguments):
        content = Files().read(*arguments)
        self.read_bytes += len(content or b"")
        return content

    def _sleep(self, seconds):
        if not self.events:
            raise FinishedError
        self.now += 1
        self.events.pop(0)()

    def write(self, name, content, mode="wb"):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        with (self.folder / name).open(mode) as file:
            file.write(gzip.compress(content, 1) if name.endswith(".gz") else content)

    def search(self, log="log", **options):
        self.said.clear()
        main(self.machine, self.layout, Log(log and str(self.folder / log)), Search(**options))
        return self.entries

    @property
    def entries(self):
        return [decoded(each) for each in self.said if each.startswith(ENTRY)]

    @property
    def seconds(self):
        return [each.time - START for each in self.entries]


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


def requests(seconds):
    """One request for each second after START. Every seventh has failed."""
    return "".join(line(200 if each % 7 else 502, at=START + each) for each in seconds).encode()


def test_any_period_and_number_of_lines_is_found_across_rotated_files(host, monkeypatch):
    monkeypatch.setattr(log_file, "SECTION_BYTES", 5000)
    names = ["log-20270101.gz", "log.10.gz", "log.2.gz", "log.1", "log"]
    for number, name in enumerate(names):
        host.write(name, requests(range(200 * number, 200 * number + 200)))
    host.write("log.1.gz", b"logrotate is still writing this copy\n")
    host.write("another-sites-log", requests([7]))
    borders = (-9, 199, 200, 350, 700, 801, 2000)
    for since, until, last, pattern in product(borders, borders, (ALL, 0, 1, 70), ("", ":502,")):
        host.search(since=START + since, until=START + until, last=last, pattern=pattern)
        expected = [n for n in range(max(0, since), min(1000, until)) if not (pattern and n % 7)]
        assert host.seconds == (expected if last == ALL else expected[::-1][:last][::-1])
        assert len(host.said) == len(host.seconds)


def test_what_lies_outside_the_period_is_not_read(host):
    for number, name in enumerate(["log.3.gz", "log.2.gz", "log.1", "log"]):
        noise = b"".join(os.urandom(100).hex().encode() + b"\n" for _ in range(5))
        seconds = range(5000 * number, 5000 * number + 5000)
        host.write(name, b"".join(requests([each]) + noise for each in seconds))
    host.search(since=START + 14_000, until=START + 14_002, pattern="uri")
    assert host.seconds == [14_000, 14_001] and host.read_bytes < 2 * CHUNK
    host.read_bytes = 0
    host.search(last=1, pattern="uri")
    assert host.seconds == [19_999] and host.read_bytes < 5 * CHUNK


def test_compressed_file_is_never_in_memory_at_once(host):
    host.write("log.2.gz", requests([1]) * (40 * CHUNK // len(line())) + requests([7]))
    tracemalloc.start()
    host.search(pattern=":502,")
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert host.seconds == [7] and peak < 10 * CHUNK


def test_damaged_line_gets_the_time_of_the_line_before(host):
    impossible = b'{"time":"2027-13-45T00:00:00+00:00" caf\xe9\n'
    host.write("log", requests([1, 2]) + impossible + b"\0" * 50 + requests([3]))
    assert host.search(pattern="caf") == [(START + 2, [os.fsdecode(impossible[:-1])])]
    assert host.search(since=START + 3) == [(START + 3, [requests([3]).decode().strip()])]


@pytest.mark.parametrize("last", [ALL, 10**6])
def test_long_damage_hides_no_line(host, last):
    host.write("log", requests(range(100)) + b"damage\n" * 20_000 + requests(range(100, 200)))
    host.search(since=START + 50, until=START + 150, pattern="uri", last=last)
    assert host.seconds == list(range(50, 150))


def test_times_of_any_zone_are_compared(host):
    times = ["2027-01-15T10:00:01+02:00", "2027-01-15T03:00:02-05:00"]
    host.write("log", "".join(line(time=each) for each in times).encode())
    host.search()
    assert host.seconds == [1, 2]


@pytest.mark.parametrize("last", [ALL, 100])
@pytest.mark.parametrize("damage", [lambda data: data[:-4], lambda data: b"not gzip"])
def test_damaged_archive_is_named_and_hides_no_other_file(host, damage, last):
    (host.folder / "log.2.gz").write_bytes(damage(gzip.compress(requests([1]))))
    host.write("log", requests([7]))
    host.search(pattern=":502,", last=last)
    assert host.seconds == [7]
    assert sum(f"can't read all of {host.folder}/log.2.gz" in each for each in host.said) == 1


@pytest.mark.parametrize("name", ["a.json.1.log", "a.json.log_Jan-15.gz", "old/a.json.log.1"])
def test_rotated_file_is_found_under_any_name(host, name):
    host.write(name, requests([1]))
    host.write("a.json.log", requests([2]))
    host.search("a.json.log")
    assert host.seconds == [1, 2]


def test_file_with_another_compression_is_named(host):
    host.write("log.1.xz", lzma.compress(requests([1])))
    host.write("log", requests([2]))
    host.search()
    assert host.seconds == [2] and "log.1.xz: only gzip" in host.said[0]


def test_missing_log_is_an_error(host):
    with pytest.raises(FailedError, match="log doesn't exist"):
        host.search()


def test_rotation_during_a_search_loses_no_line(host):
    def rotate_once(text):
        if not host.said:
            (host.folder / "log").rename(host.folder / "log.1")
            host.write("log", b"")
        host.said.append(text)

    host.write("log", requests(range(10_000)))
    host.machine.say = rotate_once
    host.search()
    assert host.seconds == list(range(10_000))


def test_access_log_is_followed_through_a_rotation(host):
    def rotate():
        host.write("log", requests([21]), "ab")
        (host.folder / "log").rename(host.folder / "log.1")
        host.write("log", requests([27, 28]))

    host.write("log", requests(range(10)))
    host.events = [lambda: host.write("log", requests([13, 14]), "ab"), rotate]
    with pytest.raises(FinishedError):
        host.search(pattern=":502,", last=1, follows=True)
    assert host.seconds == [7, 14, 21, 28] and host.said.index(CAUGHT_UP) == 1


TRACE = [
    "ERROR The request has failed",
    "java.lang.IllegalStateException: no stock",
    "        at shop.Cart.add(Cart.java:7)",
    "Caused by: java.io.IOException",
    "        ... 3 more",
]


def journal_of(host, texts, pause=1):
    """Give the host a journal with a message after each pause; return a function that adds one."""
    messages = [(START + pause * number, text) for number, text in enumerate(texts)]

    def journalctl(*command):
        options = dict(each.partition("=@")[::2] for each in command)
        since, until = float(options["--since"]), float(options["--until"])
        # A message arrives a little later than it was sent.
        found = [each for each in messages if since <= each[0] + 0.1 <= until]
        for time, text in found[:: -1 if "--reverse" in options else 1]:
            prefix = f"{time:.6f} java[7]: "
            printed = prefix + text.replace("\n", "\n" + " " * len(prefix))
            yield from os.fsencode(printed + "\n").splitlines(keepends=True)

    host.machine.commands.lines = journalctl
    return lambda text: messages.append((host.now - 1, text))


def texts(entries):
    return [[text.removeprefix("java[7]: ") for text in each.lines] for each in entries]


@pytest.mark.parametrize("last", [ALL, 1])
@pytest.mark.parametrize("pattern", ["^ERROR", r"Cart\.add"])
def test_stack_trace_is_found_whole(host, pattern, last):
    journal_of(host, ["INFO before", *TRACE, "INFO after"])
    assert texts(host.search("", pattern=pattern, last=last)) == [TRACE]
    assert host.seconds == [1]


def test_last_matching_messages_of_the_period_are_found(host):
    journal_of(host, ["a 0", "a 1\n  caf\udce9", "b", "a 3", "a 4"])
    found = host.search("", pattern="^a", last=2, until=START + 4)
    assert texts(found) == [["a 1", "  caf\udce9"], ["a 3"]]


def test_followed_trace_stays_whole_if_it_arrives_in_parts(host):
    log = journal_of(host, ["ERROR earlier"])
    host.events = [*(lambda text=text: log(text) for text in ["INFO new", *TRACE]), lambda: None]
    with pytest.raises(FinishedError):
        host.search("", pattern="ERROR", follows=True)
    assert texts(host.entries) == [["ERROR earlier"], TRACE]


@pytest.mark.parametrize("last", [ALL, 1])
def test_message_of_several_lines_keeps_its_stack_trace(host, last):
    entry = [TRACE[0], "The last packet was sent at 10:00:00.", "ERROR: no row", *TRACE[1:]]
    journal_of(host, ["INFO before", *entry, "10:00:01 after"], pause=0.001)
    assert texts(host.search("", pattern="request", last=last)) == [entry]


def test_lines_without_a_logger_stay_separate(host):
    journal_of(host, ["one", "two", *TRACE[1:], "three"], pause=0.001)
    assert texts(host.search("", last=2)) == [["two", *TRACE[1:]], ["three"]]


def test_pattern_matches_coloured_text(host):
    journal_of(host, ["\x1b[31mERROR\x1b[0;39m \x1b[36mshop.Orders\x1b[m"])
    assert texts(host.search("", pattern="^ERROR shop")) == [["ERROR shop.Orders"]]


def app_writes(host, name, seconds, form="%Y-%m-%dT%H:%M:%S.000Z", zone_seconds=0):
    """Append an entry of two lines for each second after START."""
    for second in seconds:
        time = datetime.fromtimestamp(START + second + zone_seconds, UTC).strftime(form)
        host.write(name, f"{time} ERROR order {second} was not saved\nwhy\n".encode(), "ab")
    os.utime(host.folder / name, (0, START + seconds[-1]))


def test_any_period_and_number_of_entries_is_found_across_the_apps_files(host, monkeypatch):
    monkeypatch.setattr(app_file, "CHUNK", 300)
    names = ["own/a.1.log.gz", "state/logs/old/a", "state/data/a.log"]
    for number, name in enumerate(names):
        app_writes(host, name, range(100 * number, 100 * number + 100))
    app_writes(host, "state/uploads/a.txt", [150], "%H:%M:%S upload")
    host.write("state/kafka/0.log", b"10:00:00 \0 data\n")
    (host.folder / "own/link.log").symlink_to(host.folder / "state/uploads/a.txt")
    borders = (-9, 100, 170, 280, 400)
    for since, until, last in product(borders, borders, (ALL, 0, 1, 130)):
        found = host.search("", since=START + since, until=START + until, last=last)
        expected = list(range(max(0, since), min(300, until)))
        assert host.seconds == (expected if last == ALL else expected[::-1][:last][::-1])
        assert all(each.lines[1].endswith(": why") for each in found)


def test_files_are_found_by_the_slots_unit_and_by_what_its_jvm_has_open(host):
    host.write("shop@blue.service", f"RequiresMountsFor={host.folder}/srv\n".encode())
    host.opened = ["socket:[1]", f"{host.folder}/any/out.txt"]
    for second, name in enumerate(["srv/a.log", "any/out-1.txt", "any/out.txt", "any/other.log"]):
        app_writes(host, name, [second])
    host.search("")
    assert host.seconds == [0, 1, 2]


@pytest.mark.parametrize(
    "form",
    [
        "%Y-%m-%d %H:%M:%S,000",
        "[main] %H:%M:%S.000",
        "%d-%b-%Y %H:%M:%S",
        '{"@timestamp":"%Y-%m-%dT%H:%M:%S-0500"',
    ],
)
def test_times_in_a_file_are_read_in_the_jvms_zone(host, form):
    app_writes(host, "own/a.log", [1, 2], form, zone_seconds=-5 * 3600)
    host.search("")
    assert host.seconds == [1, 2]


def test_entry_that_is_also_in_the_journal_is_shown_once(host):
    journal_of(host, [f"ERROR order {second} was not saved" for second in range(3)])
    app_writes(host, "own/a.log", range(4))
    host.search("")
    assert host.seconds == [0, 1, 2, 3]


def test_file_of_the_app_is_followed_through_a_rotation(host):
    now = host.now - START

    def rotate():
        app_writes(host, "own/a.log", [now + 1])
        (host.folder / "own/a.log").rename(host.folder / "own/a.log.1")
        app_writes(host, "own/a.log", [now + 2])

    app_writes(host, "own/a.log", [1])
    host.events = [rotate, *[lambda: None] * app.FINDING_SECONDS]
    with pytest.raises(FinishedError):
        host.search("", follows=True)
    assert sorted(host.seconds) == [1, now + 1, now + 2]


def test_failure_gets_the_new_entries_that_only_a_file_has(host):
    host.machine.systemd.log = lambda *_: ["ERROR order 2 was not saved"]
    app_writes(host, "own/a.log", range(4))
    lines = recent_log(host.machine, read_slot(Files(), host.layout, "blue"), START + 1)
    assert re.findall(r"order (\d)", " ".join(lines)) == ["2", "1", "3"]
