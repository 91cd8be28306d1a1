"""`check` chooses its ports long before its programs listen on them."""

import socket
import subprocess
import sys

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.check import processes
from session_cluster.commands.check.nginx import running_nginx, write_configuration
from session_cluster.commands.check.processes import (
    LOOPBACK,
    MAX_RESERVED_PORTS,
    reserve,
    unused_port,
)


def test_port_is_chosen_only_once(monkeypatch):
    monkeypatch.setattr(processes, "PORTS", range(19_000, 19_030))
    assert len({unused_port() for _ in range(25)}) == 25


def test_oldest_reservation_ends_so_that_open_files_stay_few():
    oldest = unused_port()
    later = [unused_port() for _ in range(MAX_RESERVED_PORTS)]
    assert not reserve(later[0])
    assert reserve(oldest)


def test_another_check_cannot_have_a_chosen_port():
    code = f"from {processes.__name__} import reserve; print(reserve({unused_port()}))"
    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "False\n"


@pytest.mark.thorough
def test_nginx_that_gets_only_one_of_its_ports_did_not_start(tmp_path):
    free, taken = unused_port(), unused_port()
    site = f"server {{ listen {LOOPBACK}:{free}; listen {LOOPBACK}:{taken}; }}"
    with (
        socket.create_server((LOOPBACK, taken)),
        pytest.raises(RefusedError, match=f"nginx did not start .*:{taken} failed"),
        running_nginx(write_configuration(tmp_path, "", site)),
    ):
        pass
