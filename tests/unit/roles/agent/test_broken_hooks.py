"""A hook that the library reports as broken reaches the start's output and the host's warnings."""

import re

from lab.topology import PROJECT
from roles.agent.health.broken_hooks import LOSSES, loss_of
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.tomcat import App


def test_every_hook_of_the_library_has_its_loss():
    (source,) = PROJECT.glob("library/src/main/**/Hook.java")
    hooks = re.findall(r'^    ([A-Z_]+)\("', source.read_text(), re.MULTILINE)
    assert [each.lower() for each in hooks] == list(LOSSES)


def test_hook_of_a_newer_library_is_named():
    assert "(telepathy)" in loss_of("telepathy")


def test_start_and_facts_report_a_broken_hook():
    server = LoneServer()
    assert server.start("blue", "new", app=App(broken_hook="handover"))
    assert server.reply.started.broken_hooks == ("handover",)
    assert server.do("accept", "blue")
    (warning,) = server.facts().slot_warnings
    assert loss_of("handover") in warning
