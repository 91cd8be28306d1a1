"""The request to the virtual address."""

import pytest

from roles.agent.machine.network import NO_RESPONSE, ProbeResponse
from session_cluster.features.virtual_ip import answering as virtual_ip
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.replies import printed

ADDRESS = "192.0.2.9"


def test_app_server_checks_address_that_this_machine_cannot_reach(
    hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(virtual_ip, "_error_from_control_machine", lambda run: "timed out")
    monkeypatch.setattr(virtual_ip, "VIRTUAL_IP_WAIT_SECONDS", 0)
    run = hosts.run(virtual_ip=ADDRESS)
    hosts.answers["ask_address"] = printed(ProbeResponse(204))
    assert virtual_ip.unanswered(run) is None
    assert f'"{ADDRESS}", 80' in hosts.given["ask_address"]["request"]
    hosts.answers["ask_address"] = printed(ProbeResponse(NO_RESPONSE))
    message = virtual_ip.unanswered(run) or ""
    assert "tried from this machine (timed out) and from app1 (no response)" in message
    assert virtual_ip.unanswered(hosts.run()) is None
