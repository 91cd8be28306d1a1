"""The follower closes the app's connections to former primaries and to silent Sentinels."""

from unittest.mock import Mock

import pytest

from roles.agent.machine.connections import Endpoint
from roles.agent.redis.following import GRACE_SECONDS, Answer, Follower, wrong_places
from roles.agent.services.follow_redis import sentinels_in
from roles.agent.slots.environment_file import parse_environment
from roles.app.files import render_environment
from tests.unit.doubles.redis_group import HOSTS, app_of, redis_group

FIRST, SECOND, THIRD = HOSTS
NOW = 100


@pytest.mark.parametrize(
    ("named", "wrong"),
    [
        ((FIRST, FIRST, FIRST), [(SECOND, 6379), (THIRD, 6379)]),
        ((FIRST, THIRD, THIRD), [(FIRST, 6379), (SECOND, 6379)]),
        ((FIRST, None, FIRST), [(SECOND, 6379), (THIRD, 6379), (SECOND, 26379)]),
        ((FIRST, SECOND, THIRD), []),
        ((FIRST, None, None), []),
        (("", "", ""), []),
    ],
    ids=["agreed", "failover", "one silent", "no majority", "two silent", "no answers yet"],
)
def test_only_a_majority_of_sentinels_decides_what_is_wrong(named, wrong):
    answers = {
        Endpoint(host, 26379): Answer(FIRST, NOW - 2) if primary is None else Answer(primary, NOW)
        for host, primary in zip(HOSTS, named, strict=True)
    }
    assert wrong_places(answers, 6379, NOW) == wrong


def test_each_connection_gets_time_to_close_cleanly():
    machine, ports, closed = Mock(), [4711], []

    def ss(_, options, *filters):
        closed.extend(filters[-1:] if "K" in options else ())
        return "\n".join(f"0 0 192.0.2.11:{port} {FIRST}:6379" for port in ports)

    machine.commands.output = ss
    follower = Follower(machine)
    follower.look([(FIRST, 6379)], NOW)
    ports.append(4712)
    follower.look([(FIRST, 6379)], NOW + 1)
    assert not closed
    follower.look([(FIRST, 6379)], NOW + GRACE_SECONDS)
    assert closed == [f"( dst [{FIRST}]:6379 ) and ( sport = :4711 )"]


@pytest.mark.parametrize("hosts", [1, 3])
def test_follower_asks_the_sentinels_of_the_app(hosts):
    environment = parse_environment(render_environment(*app_of(redis_group(hosts), "secret"), {}))
    expected = [Endpoint(host, 26379) for host in HOSTS] if hosts > 1 else []
    assert sentinels_in(environment.variables) == expected
