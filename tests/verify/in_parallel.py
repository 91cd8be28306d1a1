"""Reads from several hosts at once, because every command costs round trips."""

from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TypeVar

from roles.engine.member import Member
from session_cluster.verify.target import Target

Found = TypeVar("Found")


def read_each(
    target: Target, members: Sequence[Member], read: Callable[[Target, Member], Found]
) -> dict[str, Future[Found]]:
    """Return the finished reads by host name. An error fails only the checks that need its host."""
    with ThreadPoolExecutor(len(members)) as pool:
        return {member.name: pool.submit(read, target, member) for member in members}
