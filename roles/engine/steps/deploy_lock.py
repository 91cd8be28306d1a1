"""The pyinfra steps that take and release the deploy lock for a run (one execution of a command).

A script such as deploy.py calls `run.lock.take` first and `run.lock.release` last, on each host.
"""

from functools import cached_property, partial

from pyinfra import host
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State, StateStage

from roles.engine.errors import RefusedError
from roles.engine.known_secrets import masked_failure
from roles.engine.member import Member
from roles.engine.pyinfra_internals import RunCallbacks, on_failed_hosts, skip_steps
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.failures import stop_run
from roles.engine.steps.held_locks import HeldLocks
from roles.engine.steps.interruption import at_interruption
from roles.engine.steps.lock import ABANDONED, HELD, read_lock, refusal
from roles.engine.steps.once import Once
from roles.engine.steps.run import LockedRun
from roles.engine.steps.waiting import LockAcquirer, LockTimeout, wait_until_free


class DueSteps:
    """Detects a run that has nothing to change, so that it can skip the lock and all steps."""

    def __init__(self, run: LockedRun) -> None:
        self.run = run
        # Assume that a step is due if pyinfra will ask the user for confirmation (no -y option). A
        # host may change while the prompt is open, so the run must take the lock and read the hosts
        # again.
        self._any_due = run.inventory.state.should_check_for_changes()
        self._checked = set[str]()

    @property
    def none_due(self) -> bool:
        """Return whether all hosts were checked and need no step."""
        return not self._any_due and len(self._checked) == len(self.run.members)

    def check(self, member: Member) -> None:
        """Record whether a host needs any step. Call this after all its steps are queued."""
        if not self._any_due and self._is_due(member):
            self._any_due = True
        self._checked.add(member.name)

    def _is_due(self, member: Member) -> bool:
        if self.run.was_interrupted(member):
            return True
        # Check the last steps first, to save SSH round trips. The last steps update the app
        # servers, and checking them needs no SSH. If one of them is due, the earlier steps don't
        # have to be checked.
        steps = reversed(host.state.ops[host].values())
        try:
            return any(step.operation_meta.will_change for step in steps)
        except RefusedError:
            # Count the step as due, so that it raises the error again when it is executed.
            return True


class ReleaseOnFailure(RunCallbacks):
    """Releases the lock of a run that fails.

    If only some hosts fail in a step, pyinfra calls `stop`, which releases the lock. If all hosts
    fail, pyinfra exits without calling `stop`. So `operation_host_error` releases the lock when the
    last host fails.
    """

    def __init__(self, held: HeldLocks) -> None:
        self.held = held
        self.step = ""
        self.failed: set[Host] = set()

    def operation_host_error(
        self, state: State, host: Host, op_hash: str, retry_count: int = 0, max_retries: int = 0
    ) -> None:
        self.step = ", ".join(state.get_op_meta(op_hash).names)
        self.failed.add(host)
        if self.failed >= state.active_hosts:
            self._release(state)

    def stop(self, state: State) -> bool:
        """Release the lock and stop the run; raises RefusedError."""
        self._release(state)
        return stop_run(state)

    def _release(self, state: State) -> None:
        failure = self.held.run.failure
        names = " and ".join(sorted(str(host.name) for host in self.failed))
        reason = f"{failure.host}: {failure.reason}" if failure else f"{names}: {self.step}"
        self.held.release(state, masked_failure(reason))


class DeployLock:
    """A run's deploy lock on all of its hosts.

    The properties are built on first use, because they depend on pyinfra's options or change its
    callbacks.
    """

    def __init__(self, run: LockedRun) -> None:
        self._run = run
        self._timeout = LockTimeout(run.lock_wait)
        self._wait_before_plan: Once[None] | None = None
        # The ID of the lock that a dead run has left behind, by host name; "" without a lock.
        self.abandoned: dict[str, str] = {}

    def take(self, member: Member) -> None:
        """Queue the step that takes the deploy lock. Call this before a host's other steps.

        Raises RefusedError if another run still holds the lock after `lock_wait` seconds.
        """
        run = self._run
        run.found_lock(member)
        if run.lock_wait:
            if self._wait_before_plan is None:
                self._wait_before_plan = Once(partial(wait_until_free, run, self._timeout))
            self._wait_before_plan.get()
        found = run.found_lock(member)
        if found.holder:
            reason = refusal(found.holder, self._timeout.timed_out_after)
            raise RefusedError(f"{member.name}: {reason}")
        self.abandoned[member.name] = found.lock.id if found.lock else ""
        take_lock(self, member)

    def release(self, member: Member) -> None:
        """Queue the step that releases the deploy lock. Call this after a host's other steps."""
        release_lock(self)
        self.due_steps.check(member)

    @property
    def has_waited(self) -> bool:
        """Whether the run has waited for its lock after it printed its plan."""
        return self.acquirer.waited

    @cached_property
    def due_steps(self) -> DueSteps:
        return DueSteps(self._run)

    @cached_property
    def held(self) -> HeldLocks:
        held, state = HeldLocks(self._run), self._run.inventory.state
        at_interruption(held.give_up)
        release = ReleaseOnFailure(held)
        state.add_callback_handler(release)
        on_failed_hosts(state, release.stop)
        return held

    @cached_property
    def acquirer(self) -> LockAcquirer:
        # If the user has confirmed a plan, fail at once instead of waiting for the lock. The run
        # that holds the lock could change the hosts, and so invalidate the confirmed plan.
        was_confirmed = self._run.inventory.state.should_check_for_changes()
        timeout = LockTimeout(0) if was_confirmed else self._timeout
        return LockAcquirer(self._run, self.held, timeout, self.abandoned)


@step("Take the deploy lock")
def take_lock(deploy_lock: DeployLock, member: Member) -> Commands:
    """Take the deploy lock, or refuse the run; skip all steps if there is nothing to do."""
    if host.state.current_stage != StateStage.Execute:
        return
    if deploy_lock.due_steps.none_due:
        skip_steps(host)
        deploy_lock.held.release(host.state)
        return
    result = deploy_lock.acquirer.take(member)
    if result is None:
        # This host was skipped, because the run's first host couldn't be locked. The call of
        # `take_lock` for the first host reports the error.
        return
    for line in result.lines:
        lock = read_lock(line.removeprefix(ABANDONED).removeprefix(HELD))
        if lock and line.startswith(ABANDONED):
            host.log(f"the previous run ended without releasing the lock ({lock.sentence()})")
        elif lock:
            reason = refusal(lock, deploy_lock.acquirer.waiting.timed_out_after)
            yield FunctionCommand(refuse, (reason,), {})
            return
    if not result.succeeded:
        reason = f"could not take the deploy lock: {' / '.join(result.lines)}"
        yield FunctionCommand(refuse, (reason,), {})


@step("Release the deploy lock")
def release_lock(deploy_lock: DeployLock) -> Commands:
    """Release the lock on all hosts, and write the audit log. Only the first call has an effect."""
    if host.state.current_stage == StateStage.Execute:
        deploy_lock.held.release(host.state)
    yield from ()
