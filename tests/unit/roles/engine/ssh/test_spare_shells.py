"""Test when the SSH client starts shells ahead of time, and which scripts may use them."""

from types import SimpleNamespace

import gevent
import pytest
from gevent.event import AsyncResult
from paramiko import ChannelException

from roles.engine.scripts import SCRIPT_SHELL
from roles.engine.ssh import spare_shells
from roles.engine.ssh.session_limit import respect_session_limit
from roles.engine.ssh.spare_shells import SHELLS, ClientWithSpareShells

AS_ROOT = f"sudo -H -n sh -c '{SCRIPT_SHELL}'"


class Session:
    """Stands in for a paramiko channel, and for its streams."""

    def __init__(self):
        self.status = AsyncResult()
        self.recv_exit_status, self.exit_status_ready = self.status.get, self.status.ready

    def exec_command(self, command):
        self.command = command

    def settimeout(self, seconds):
        pass

    def makefile(self, *arguments):
        return self

    makefile_stdin = makefile_stderr = makefile

    def close(self):
        self.status.set(-1)


class Client(ClientWithSpareShells):
    """A client that is its own transport."""

    def __init__(self):
        super().__init__()
        self._transport = self
        self.sessions, self.refuses = [], False

    def open_session(self, timeout=None):
        if self.refuses:
            raise ChannelException(1, "Administratively prohibited")
        self.sessions.append(Session())
        return self.sessions[-1]

    @property
    def open(self):
        return [each for each in self.sessions if not each.status.ready()]

    def begin(self, command=AS_ROOT):
        return self.exec_command(command)[0]

    def run(self, command=AS_ROOT, status=0):
        session = self.begin(command)
        end(session, status)
        return session


def end(session, status=0):
    session.status.set(status)
    gevent.idle()


def test_script_gets_a_shell_that_already_runs():
    client = Client()
    client.run()
    for _ in range(5):
        spares = client.open
        assert [each.command for each in spares] == [AS_ROOT] * SHELLS
        assert client.run() in spares


def test_concurrent_scripts_get_their_own_shells_and_no_spare_is_added_to_them():
    client = Client()
    client.run()
    running = [client.begin() for _ in range(SHELLS + 2)]
    assert client.open == running
    while running:
        end(running.pop())
        assert len(client.open) == max(len(running), SHELLS)


@pytest.mark.parametrize("command", ["reboot", "sudo -H -n sh -c 'reboot; sh -s'"])
def test_other_commands_start_only_once(command):
    client = Client()
    client.run()
    client.run(command)
    assert [each.command for each in client.sessions].count(command) == 1


def test_failed_script_leaves_no_spare():
    client = Client()
    client.run(status=1)
    assert client.open == []


def test_spare_that_has_ended_is_not_used():
    client = Client()
    client.run()
    for each in client.open:
        end(each, 1)
    assert client.open == [] and [client.begin()] == client.open


def test_unused_spares_end_but_a_running_script_does_not(monkeypatch):
    monkeypatch.setattr(spare_shells, "SPARE_SECONDS", 0.2)
    client = Client()
    client.run()
    running = client.begin()
    (unused,) = (each for each in client.open if each is not running)
    unused.status.get(timeout=10)
    assert client.open == [running]


def test_only_a_script_reports_that_sshd_refuses_sessions(capsys):
    client = Client()
    first = client.begin()
    client.refuses = True
    end(first)
    assert capsys.readouterr().err == ""
    with pytest.raises(ChannelException):
        client.begin()
    client.refuses = False
    client.run()
    assert len(client.open) == SHELLS


@pytest.mark.parametrize(("max_sessions", "spares"), [(4, 0), (9, 0), (10, SHELLS), (None, SHELLS)])
def test_lowered_session_limit_ends_the_spares_for_good(max_sessions, spares):
    client = Client()
    client.run()
    host = SimpleNamespace(connector=SimpleNamespace(client=client), connector_data={})
    respect_session_limit(host, max_sessions)
    assert len(client.open) == spares
    client.run()
    assert len(client.open) == spares
