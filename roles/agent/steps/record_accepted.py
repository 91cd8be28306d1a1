"""Stores a deploy's IDs from `accept_differences`, so that no later run asks for them again."""

from roles.agent.machine.machine import Machine
from roles.agent.queries.read_accepted import AcceptedIds
from roles.agent.slots.layout import Layout


def main(machine: Machine, layout: Layout, accepted: AcceptedIds) -> None:
    ids = dict.fromkeys([*machine.files.text(layout.accepted).split(), *accepted.ids.split()])
    machine.files.write(layout.accepted, "".join(f"{each}\n" for each in ids))
