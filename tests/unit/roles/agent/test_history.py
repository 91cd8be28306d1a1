"""The lists from which a rollback chooses its revision."""

from roles.agent.slots.revisions import read_list
from tests.unit.doubles.lone_server import LoneServer


def lists_after(server, release, how="deploy"):
    assert server.start("blue", release) and server.do("accept", "blue", how=how)
    return [
        [revision.partition("-")[0] for revision in read_list(server.files, server.layout, name)]
        for name in ("history", "rolled-back")
    ]


def test_rollback_is_recorded_until_the_release_is_deployed_again():
    server = LoneServer()
    assert lists_after(server, "r1") == [["r1"], []]
    assert lists_after(server, "r2") == [["r1", "r2"], []]
    assert lists_after(server, "r1", "rollback") == [["r1", "r2"], ["r2"]]
    assert lists_after(server, "r2") == [["r1", "r2"], []]
