"""Moves sessions from a JVM's memory into Redis, when the session profile becomes `clustered`.

Normally, the old JVM (the `giver`) and the new JVM run side by side. The move then has two steps:

- `try_sample`: before the cutover, the new JVM tests whether a sample of the sessions could be
  stored in Redis.
- `move`: once the new release is known to be healthy, the old JVM sends all sessions to the new
  JVM. The old JVM then forwards any request for a moved session to the new JVM.

In a "restart in place", the old JVM instead saves its sessions to disk and stops before the new JVM
starts. `load` then makes the new JVM copy the saved sessions into Redis.

If the sessions don't move, `try_without_moving` tests a sample with the app's serializer.

library/README.md describes what happens inside the JVMs.
"""

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots import move_order
from roles.agent.slots.counts import count_sessions, read_report, text_in
from roles.agent.slots.description import can_import, can_take, has_flag
from roles.agent.slots.layout import Layout
from roles.agent.slots.move_order import Moved
from roles.agent.slots.saved_sessions import has_saved_none
from roles.agent.slots.slot import HostSlot, read_other, read_slot

CANNOT_TAKE = "the new release doesn't keep its sessions in Spring Session's repository for Redis"
CANNOT_GIVE = "the old JVM can't send its sessions to the new one"


def uses_java_serialization(files: Files, slot: HostSlot) -> bool:
    return has_flag(files, slot, "javaserializer")


def _newest(files: Files, slot: HostSlot) -> HostSlot:
    has_candidate = files.exists(slot.path("candidate"))
    return read_slot(files, slot.layout, slot.name, "candidate") if has_candidate else slot


def _carry_out(machine: Machine, phase: str, slot: HostSlot, receiver: HostSlot) -> Moved:
    """Give `slot` an order, and return the result. A fault of the serializer takes precedence."""
    order = move_order.give(machine, phase, slot, receiver)
    moved = move_order.await_answer(machine, slot, order)
    report = read_report(machine.files, receiver.runtime("/unfit"))
    if moved.reason and report.startswith(f"{order.attempt}\n"):
        reason, code = text_in(report, "unfit"), move_order.code_in(report)
        return moved._replace(reason=reason, is_fault=True, code=code)
    return moved


def _carry_out_and_withdraw(
    machine: Machine, phase: str, slot: HostSlot, receiver: HostSlot
) -> Moved:
    earlier = move_order.read(machine.files, slot.layout)
    moved = _carry_out(machine, phase, slot, receiver)
    # Restore the previous order, which may tell one of the server's JVMs to forward requests.
    move_order.write(machine.files, slot.layout, earlier)
    return moved


def try_without_moving(machine: Machine, new: HostSlot) -> Moved:
    """Test a sample of the old JVM's sessions with the serializer of the slot `new`."""
    files, receiver = machine.files, _newest(machine.files, new)
    if not can_take(files, receiver):
        return Moved(reason=CANNOT_TAKE)
    if files.exists(f"{receiver.sessions_folder}/saved.ser"):
        return _carry_out_and_withdraw(machine, "test", receiver, receiver)
    giver = read_other(files, new)
    counts = count_sessions(machine, giver)
    if not counts.real:
        return Moved()
    if not (counts.can_give or can_import(files, giver)):
        return Moved(reason=CANNOT_GIVE)
    return _carry_out_and_withdraw(machine, "try", giver, receiver)


def try_sample(machine: Machine, giver: HostSlot) -> Moved:
    """Test whether a sample of the sessions could move into Redis."""
    receiver = _newest(machine.files, read_other(machine.files, giver))
    if not can_take(machine.files, receiver):
        # The new JVM can't store the sessions in Redis, so there is nothing to test. `move` reports
        # this problem later, and the old JVM then keeps its sessions and drains.
        return Moved()
    earlier = move_order.read(machine.files, giver.layout)
    tried = _carry_out(machine, "try", giver, receiver)
    if earlier:
        # An earlier, unfinished move may have left some sessions in Redis. The old JVM must keep
        # forwarding the requests for those sessions to the new JVM. So end the test with `pause`,
        # which tells the old JVM to forward requests without moving any more sessions.
        move_order.pause(machine.files, giver)
    return tried


def move(machine: Machine, giver: HostSlot) -> Moved:
    """Move all sessions of `giver` into Redis, and wait for the result.

    If some sessions haven't moved when the wait ends, the JVMs keep trying. The host's supervisor
    service stops `giver` once it has no sessions left.
    """
    files, receiver = machine.files, read_other(machine.files, giver)
    if not can_take(files, receiver):
        return Moved(reason=CANNOT_TAKE)
    order = move_order.give(machine, "move", giver, receiver)
    return move_order.await_all_moved(machine, giver, order)


def load(machine: Machine, candidate: HostSlot, ends_unmovable: bool) -> Moved:
    """Move the sessions that the old JVM has saved into Redis, either all or none.

    With `ends_unmovable`, the JVM leaves out those that it can't load or store.
    Call `keep_copies` once the deploy has accepted the new JVM, `candidate`.
    """
    moved = _load(machine, candidate, "salvage" if ends_unmovable else "load")
    # Ignore a failure if none of the saved sessions belongs to a real visitor. Only the kit's test
    # sessions are lost in that case.
    return Moved() if has_saved_none(machine.files, candidate) and moved.reason else moved


def _load(machine: Machine, candidate: HostSlot, phase: str) -> Moved:
    files = machine.files
    if not files.exists(f"{candidate.sessions_folder}/saved.ser"):
        return Moved()
    if not can_take(files, candidate):
        return Moved(reason=CANNOT_TAKE)
    return _carry_out_and_withdraw(machine, phase, candidate, candidate)


def keep_copies(files: Files, layout: Layout) -> None:
    """Make the result of `load` permanent.

    During `load`, the JVM lists the copied sessions in a file, so that a failed move can be cleaned
    up. A later JVM that finds the file deletes the listed sessions from Redis. Removing the file
    prevents that cleanup.
    """
    files.remove(layout.copies_in_redis)
