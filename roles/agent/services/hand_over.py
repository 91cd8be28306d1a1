"""Makes another host the primary, if this one is. systemd runs it before it stops Redis."""

from roles.agent.machine.machine import Machine
from roles.agent.redis.hand_over import hand_over
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisLayout


def main(machine: Machine, layout: RedisLayout) -> None:
    hand_over(RedisHost(machine, layout))
