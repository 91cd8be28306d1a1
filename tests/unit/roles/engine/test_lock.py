import json
import os
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from subprocess import PIPE

import pytest

from roles.agent.limits import LEASE_SECONDS, RENEW_SECONDS
from roles.engine.steps.lock import Lock, is_abandoned, new_lock, read_lock, refusal


@pytest.fixture
def held() -> Lock:
    return new_lock("deploy of site 0123456789ab, clustered")


@pytest.fixture(params=["pyinfra", "bin/session-cluster", "-m session_cluster"])
def process(request: pytest.FixtureRequest) -> Iterator[subprocess.Popen[bytes]]:
    """Start a process that waits, with the command line of a run."""
    command = ["sh", "-c", "echo runs; read -r end", request.param]
    with subprocess.Popen(command, stdin=PIPE, stdout=PIPE) as started:
        assert started.stdout and started.stdout.readline() == b"runs\n"
        yield started
        started.kill()


def test_lock_describes_its_holder_start_time_and_purpose(held: Lock) -> None:
    assert held.process == os.getpid()
    assert held.sentence().endswith(f" since {held.since}: deploy of site 0123456789ab, clustered")
    assert held.sentence() in refusal(held)
    advice = f"{LEASE_SECONDS} s after its last renewal; `session-cluster unlock` frees it at once."
    assert advice in refusal(held)


def test_lock_can_be_read_from_its_own_text(held: Lock) -> None:
    assert read_lock(held.text()) == held
    assert "\n" not in held.text()


def test_every_lock_has_its_own_id(held: Lock) -> None:
    assert new_lock(held.what).id != held.id


@pytest.mark.parametrize(
    "text",
    [None, "", "{", '{"id": "a"', '{"id": "a"}', "[]", "null", "7", '{"id": "a", "other": 1}'],
)
def test_missing_or_broken_lock_is_read_as_none(text: str | None) -> None:
    assert read_lock(text) is None


def test_lock_with_an_unknown_key_is_read_as_none(held: Lock) -> None:
    assert read_lock(json.dumps(json.loads(held.text()) | {"more": 1})) is None


@pytest.mark.parametrize("age", [0, LEASE_SECONDS * 100])
def test_lock_of_this_machine_is_abandoned_once_its_process_has_ended(
    held: Lock, process: subprocess.Popen[bytes], age: int
) -> None:
    lock = replace(held, process=process.pid)
    assert not is_abandoned(lock, age)
    process.kill()
    process.wait()
    assert is_abandoned(lock, age)


def test_lock_is_abandoned_if_another_program_has_its_process_id(held: Lock) -> None:
    with subprocess.Popen(["cat"], stdin=PIPE) as other:
        assert is_abandoned(replace(held, process=other.pid), age=0)


@pytest.mark.parametrize(("age", "abandoned"), [(0, False), (LEASE_SECONDS - 1, False), (90, True)])
@pytest.mark.parametrize("machine", ["another", ""])
def test_lock_of_another_machine_is_abandoned_once_it_has_expired(
    held: Lock, process: subprocess.Popen[bytes], machine: str, age: int, abandoned: bool
) -> None:
    for process_id in (process.pid, 2**22 + 1):
        assert is_abandoned(replace(held, machine=machine, process=process_id), age) is abandoned


def test_machine_is_identified_by_its_boot_and_pid_namespace(held: Lock) -> None:
    boot, namespace = held.machine.split()
    assert len(boot) == 36 and namespace == os.readlink("/proc/self/ns/pid")


def test_lock_does_not_expire_if_a_few_renewals_are_missed() -> None:
    assert RENEW_SECONDS * 3 < LEASE_SECONDS
