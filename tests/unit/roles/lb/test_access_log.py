"""The queries that read the access log: for a run, and for the health of a load balancer."""

import subprocess
from time import localtime, strftime, time
from unittest.mock import Mock

import pytest

from roles.agent.access_log.reading import CHUNK
from roles.agent.access_log.requests import CUT_OFF
from roles.agent.health.symptoms import Symptoms
from roles.agent.machine.files import Files
from roles.agent.queries.read_log import FULL_DISK_BYTES, LogPart, Part, main
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.lb.access_log import AccessLog, requests_in
from tests.unit.doubles import replies
from tests.unit.doubles.access_logs import line
from tests.unit.doubles.shell_scripts import text_of_script


def read(log, position="0 0", back=0, now=None, since=0, until=0):
    variables = {"access_log": str(log), "position": position, "back": str(back)}
    variables |= {"error_log": f"{log}.errors", "since": str(since), "until": str(until)}
    output = subprocess.check_output(["sh"], input=text_of_script("read_log", variables), text=True)
    part = replies.read(LogPart, output.splitlines())
    return requests_in(part, now or time()), part.position


def statuses(found):
    return sorted(each.status for each in found for _ in range(each.count))


@pytest.mark.parametrize("rotation", ["none", "move", "truncate"])
def test_each_request_is_read_once(tmp_path, rotation):
    log = tmp_path / "log"
    log.write_text(line(500) + line(200) + line(200) + line(503)[:20])
    found, position = read(log)
    assert statuses(found) == [200, 200, 500]
    with log.open("a") as stream:
        stream.write(line(503)[20:])
    if rotation == "move":
        log.rename(tmp_path / "log.1")
    with log.open("w" if rotation == "truncate" else "a") as stream:
        stream.write(line(499) + line(404))
    found, position = read(log, position)
    assert statuses(found) == [404, 499, *[503] * (rotation != "truncate")]
    assert read(log, position) == ([], position)


@pytest.mark.parametrize(
    ("clients", "named"), [("aba", {"a": 2, "b": 1}), ("abcdd", {"d": 2}), ("abcde", {"-": 2})]
)
def test_successes_name_the_first_clients_and_any_that_is_alone(tmp_path, clients, named):
    now = time()
    (tmp_path / "log").write_text("".join(line(at=now, client=each) for each in clients))
    found, _ = read(tmp_path / "log")
    assert named.items() <= {each.client: each.count for each in found}.items()


def write_cut_off_pages(log, error_log, count):
    now = time()
    abort = (
        f"{strftime('%Y/%m/%d %H:%M:%S', localtime(now))} [error] 7#7: *9 upstream prematurely "
        "closed connection while reading upstream, client: 203.0.113.1, server: _, "
        'request: "GET /article?a=1 HTTP/1.1", upstream: "http://192.0.2.11:8080/article?a=1"\n'
    )
    log.write_text(line(uri="/article", at=now - 60) + line(uri="/article", at=now) * count)
    error_log.write_text(abort * count)


def test_cut_off_response_has_its_own_status(tmp_path):
    write_cut_off_pages(tmp_path / "log", tmp_path / "log.errors", 2)
    assert statuses(read(tmp_path / "log")[0]) == [200, CUT_OFF, CUT_OFF]


def test_cut_off_responses_are_a_symptom(tmp_path):
    places = {name: tmp_path / name for name in ("access_log", "error_log", "state", "site_file")}
    write_cut_off_pages(places["access_log"], places["error_log"], 5)
    variables = {name: str(path) for name, path in places.items()} | {"removed_pages": ""}
    script = text_of_script("recent_errors", variables)
    assert "GET /article have failed" in subprocess.check_output(["sh"], input=script, text=True)


def test_only_the_end_of_a_large_log_is_read(tmp_path):
    log = tmp_path / "log"
    with log.open("w") as stream:
        # Reading it all would take a terabyte of memory.
        stream.seek(2**40)
        stream.write(line(500) * 3)
    position = f"{log.stat().st_ino} {log.stat().st_size}"
    with log.open("a") as stream:
        stream.write(line(502))
    assert statuses(read(log, position, back=len(line()) * 2 + 9)[0]) == [500, 500]
    assert statuses(read(log, position)[0]) == [502]


@pytest.mark.parametrize(
    ("uri", "page"),
    [
        ("/cart/12/items?token=s3cret", "GET /cart/*/items"),
        ("/cart;jsessionid=s3cret", "GET /cart"),
        ("/reset/0123456789abcdef0123/v1", "GET /reset/*/v1"),
        ("/장바구니 100%", "GET /장바구니 100%"),
        ('/","status":200,"x":"\\', 'GET /","status":200,"x":"\\'),
        ("/\x1b[2J", "GET /%1B[2J"),
    ],
)
def test_path_is_text_without_query_and_ids(tmp_path, uri, page):
    (tmp_path / "log").write_text(line(500, uri, "192.0.2.11:8080 : [2001:db8::1]:8080"))
    ((found,), _) = read(tmp_path / "log")
    assert (found.page, found.status, found.upstream) == (page, 500, "[2001:db8::1]:8080")
    assert "s3cret" not in found.example


def test_health_checks_websockets_and_damaged_lines_distort_nothing(tmp_path):
    own = line(502, visitor_request_id="session-cluster-health") + line(500, test="1")
    text = own + line(101, seconds=3600) + "not JSON\n" + line(seconds=2.5)
    (tmp_path / "log").write_bytes(text.encode() + line(uri="/?").encode().replace(b"?", b"\xff"))
    found, _ = read(tmp_path / "log")
    assert statuses(found) == [101, 200, 200] and max(each.longest_seconds for each in found) == 2.5


@pytest.mark.parametrize(
    ("whole", "header", "content_type", "wait"),
    [
        pytest.param("91.000", "0.500", "application/x-ndjson", 0.5, id="stream"),
        pytest.param("91.000", "30.000", "text/event-stream", 0, id="late first event"),
        pytest.param("1.000 : 87.000", "- : 0.500", "text/event-stream", 4, id="held stream"),
        pytest.param("91.000", "91.000", "text/html", 91, id="slow page"),
        pytest.param("91.000", "-", "text/html", 91, id="no response"),
    ],
)
def test_wait_ends_when_the_response_begins(tmp_path, whole, header, content_type, wait):
    times = {"seconds": 91, "upstream_seconds": whole, "upstream_header_seconds": header}
    (tmp_path / "log").write_text(line(content_type=content_type, **times))
    ((found,), _) = read(tmp_path / "log")
    assert (found.longest_seconds, found.longest_wait_seconds) == (91, wait)


def test_lines_across_chunks_are_read_whole(tmp_path):
    count = 2 * CHUNK // len(line())
    (tmp_path / "log").write_text(line() * count + line(9).replace(":9,", ":009,"))
    assert statuses(read(tmp_path / "log")[0]) == [200] * (count + 1)


def test_requests_before_a_cutover_are_left_out(tmp_path):
    (tmp_path / "log").write_text(line(500, at=time() - 90) + line(200, at=time() - 30))
    assert statuses(read(tmp_path / "log", since=int(time()) - 60)[0]) == [200]


def test_times_follow_this_machines_clock(tmp_path):
    (tmp_path / "log").write_text(line())
    ((found,), _) = read(tmp_path / "log", now=time() + 3600)
    assert abs(found.time - time() - 3600) < 60


@pytest.mark.parametrize(
    ("parts", "symptoms"),
    [
        (([()] * 99 + [(500,)]) * 4, ""),
        (([()] * 19 + [(500,)]) * 4 + [()] * 20, "4 of the last 100 requests have failed"),
        (
            [(502,)] * 50,
            "50 of the last 50 requests have failed|the last 50 requests for GET / have failed",
        ),
        ([(502, "/pay", "a:1 : b:1")] * 50 + [()] * 10, ""),
        ([(503, "/pay", "")] * 50 + [()] * 10, ""),
        (([()] * 99 + [(500, "/pay/7")]) * 5, "the last 5 requests for GET /pay/* have failed"),
        ([()] * 500 + [(500,), ()] * 5, "5 of the last 10 requests have failed"),
        ([(500, "/", "-", time() - 600)] * 50, ""),
    ],
    ids=["1 %", "5 %", "all", "refused", "held", "one page", "just begun", "long ago"],
)
def test_recent_errors_are_a_symptom(tmp_path, parts, symptoms):
    (tmp_path / "log").write_text("".join(line(*each) for each in parts))
    (tmp_path / "site").touch()
    places = {"access_log": tmp_path / "log", "state": tmp_path, "site_file": tmp_path / "site"}
    places |= {"removed_pages": "/old/*", "error_log": tmp_path / "errors"}
    script = text_of_script("recent_errors", {name: str(path) for name, path in places.items()})

    def found():
        output = subprocess.check_output(["sh"], input=script, text=True)
        return "|".join(each.sentence for each in replies.read(Symptoms, output.splitlines()).found)

    assert found() == symptoms
    # A cutover.
    (tmp_path / "lb").touch()
    assert found() == ""


@pytest.mark.parametrize("name", ["log", "log.1"])
def test_requests_before_an_earlier_cutover_are_found(tmp_path, name):
    now = int(time())
    (tmp_path / "log").write_text(line(500, at=now))
    (tmp_path / name).write_text(line(at=now - 99) * 900 + line(500, at=now - 50) * 2000)
    found, _ = read(tmp_path / "log", back=100 * len(line()), until=now - 60)
    assert statuses(found) == [200] * 100


@pytest.mark.parametrize(("free_bytes", "is_known"), [(0, False), (FULL_DISK_BYTES, True)])
def test_log_on_a_full_disk_is_no_evidence(tmp_path, free_bytes, is_known):
    log, machine = tmp_path / "log", Mock(files=Files(), **{"clock.now.return_value": time()})
    log.write_text(line(200))
    machine.files.free_bytes = lambda path: free_bytes
    lines = replies.printed(main(machine, Part(str(log), f"{log}.errors", "0 0", 0, 0, 0)))
    hosts = Mock(**{"ask.return_value": ScriptResult(True, lines), "paths.app_name": "shop"})
    found = AccessLog(hosts, Member("lb1", "lb1"), "0 0").read()
    assert statuses(found) == [200] if is_known else "/var/log/nginx on lb1 is full" in found.reason
