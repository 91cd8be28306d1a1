"""Installs package updates on one host, and restarts its services or reboots it as needed.

Before a service restarts, its traffic fails over to other hosts where possible.
"""

from collections.abc import Collection, Iterable
from contextlib import suppress
from dataclasses import replace

from gevent.pool import Group
from tenacity import RetryError, Retrying, retry_if_not_result, stop_after_delay, wait_fixed

from roles.agent.facts import facts_in
from roles.app.steps import archive_service
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.facts import read_facts
from roles.engine.member import Member
from roles.engine.ssh.sudo import reconnect
from roles.engine.steps.changes import BACKGROUND_SCRIPT, command, required
from roles.system.steps import FETCH_TIMEOUT
from session_cluster.commands.deploy.session_check import create_test_sessions, require_sessions
from session_cluster.commands.patch.facts import Updates, read_updates
from session_cluster.commands.patch.plan import is_primary, restart_error, shares_address
from session_cluster.commands.status.health import lasting_problems, peers
from session_cluster.features.virtual_ip.moving import move_address
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.model import StepError
from session_cluster.rollout.rollout import Rollout
from session_cluster.shared.run.run import Run

# A marker file whose absence shows that the host has rebooted, because a reboot empties /run.
BEFORE_REBOOT = "/run/session-cluster-rebooting"
FIND_UPDATES_SCRIPT = Script(
    "session_cluster/commands/patch/scripts/find_updates.sh",
    inputs="patch_updates refreshes lock_timeout roles",
)
INSTALL_UPDATES_SCRIPT = Script(
    "session_cluster/commands/patch/scripts/install_updates.sh",
    inputs="packages lock_timeout roles",
)
RESTART_SERVICES_SCRIPT = Script(
    "session_cluster/commands/patch/scripts/restart_services.sh", inputs="roles"
)
HAS_REBOOTED_SCRIPT = Script(
    "session_cluster/commands/patch/scripts/has_rebooted.sh", inputs="marker"
)


def find_updates(run: Run, member: Member, refreshes: bool = True) -> Updates:
    settings = run.settings
    variables = {
        "patch_updates": settings.patch_updates,
        "refreshes": "yes" if refreshes else "no",
        "lock_timeout": str(settings.apt_lock_timeout),
        "roles": " ".join(run.cluster.roles(member)),
    }
    result = run.ask(
        member, FIND_UPDATES_SCRIPT, variables, settings.apt_lock_timeout + FETCH_TIMEOUT
    )
    return read_updates(result.lines)


class HostPatch:
    """The patching of one host; its methods raise RefusedError."""

    def __init__(self, run: Run, member: Member, updates: Updates) -> None:
        self.updates = updates
        self.run, self.member, self.host = run, member, run.host(member)
        # Reverse the roles, so that Redis restarts before the app, and the app before nginx.
        self.roles = run.cluster.roles(member)[::-1]
        self._left = set[str]()
        self._errors: tuple[str, ...] = ()

    def patch(self) -> Updates:
        """Patch the host, and return the updates and restarts that are still pending afterwards."""
        run, member = self.run, self.member
        try:
            if self.updates.is_due:
                self._update_and_resume_service()
        except RefusedError:
            if "lb" in self._left and shares_address(run.cluster):
                # Start keepalived again, in case the patch stopped it to move the virtual IP away.
                # This is safe after a failed patch, because keepalived claims the IP only if nginx
                # works.
                with suppress(RefusedError):
                    command(run, member, "systemctl start keepalived")
            raise
        facts = run.facts(member)
        if facts.wants_archive and facts.release:
            service = archive_service(run, facts.release, run.decision.java(member))
            required(run, member, BACKGROUND_SCRIPT, service)
            self.host.log("makes a new class archive in the background")
        # Check which updates are still pending. Refresh apt's package lists only if the check
        # before the patch failed (`complete` is false). A needless refresh could find a newly
        # published update, which would look like a failed installation.
        after = find_updates(run, member, refreshes=not self.updates.complete)
        after = replace(after, source_errors=after.source_errors or self.updates.source_errors)
        # After an interrupted patch, half-installed packages may have kept apt from listing any
        # updates. If updates appear now that the packages are repaired, patch the host again.
        if self.updates.unfinished and not self.updates.packages and after.packages:
            return HostPatch(run, member, after).patch()
        return replace(after, install_errors=self._errors)

    def _update_and_resume_service(self) -> None:
        run, member, is_resumed = self.run, self.member, self.updates.unfinished
        Observer(run).read_again()
        create_test_sessions(run)
        command(run, member, f"touch {run.paths.state}/patching")
        self._update(self.updates)
        is_app_out_of_service = "app" in self._left or ("app" in self.roles and is_resumed)
        if is_app_out_of_service:
            self._rollout().revert_unfinished()
        self._require_health([member], "is not healthy again")
        if is_app_out_of_service:
            self._carry_out(self._rollout(resumes=member.name), "stays out of rotation")
        if self._left:
            self._require_health(peers(run, member), "has affected other hosts")
        command(run, member, f"rm {run.paths.state}/patching")
        require_sessions(run)

    def _update(self, updates: Updates) -> None:
        self._take_out_of_service(filter(updates.replaces, self.roles))
        variables = {
            "packages": " ".join(updates.packages),
            "lock_timeout": str(self.run.settings.apt_lock_timeout),
            "roles": " ".join(self.roles),
        }
        lines = required(self.run, self.member, INSTALL_UPDATES_SCRIPT, variables)
        needs = read_facts(Updates, facts_in(lines))
        self._errors = needs.install_errors
        if needs.unsafe_to_reboot:
            needs = replace(needs, needs_reboot=False)
        self.updates = replace(self.updates, needs_reboot=needs.needs_reboot)
        self._take_out_of_service(filter(needs.restarts, self.roles))
        if needs.needs_reboot:
            self._reboot()
        elif roles := [role for role in self.roles if role in self._left or updates.unfinished]:
            self.host.log(f"restarts {' and '.join(roles)}")
            required(self.run, self.member, RESTART_SERVICES_SCRIPT, {"roles": " ".join(roles)})

    def _rollout(self, suspends: str = "", resumes: str = "") -> Rollout:
        Observer(self.run).read_again()
        return Rollout(self.run, replace(goal_of(self.run), suspends=suspends, resumes=resumes))

    def _carry_out(self, rollout: Rollout, failure_text: str) -> None:
        if rollout.plan.refusal:
            raise RefusedError(rollout.plan.refusal)
        try:
            rollout.execute()
        except StepError as error:
            found = "; ".join(f"{each.host}: {each.reason}" for each in error.problems)
            raise RefusedError(f"{self.member.name} {failure_text} ({found}).") from None

    def _require_health(self, members: Collection[Member], failure_text: str) -> None:
        if found := lasting_problems(self.run, members):
            raise RefusedError(
                f"{self.member.name} {failure_text} ({'; '.join(found)}). The run has waited "
                f"{self.run.settings.readiness_timeout} s (readiness_timeout)."
            )

    def _take_out_of_service(self, roles: Iterable[str]) -> None:
        """Take these roles of the host out of service, failing over where possible."""
        run, member, cluster = self.run, self.member, self.run.cluster
        for role in roles:
            if role in self._left:
                continue
            run.forget(member)
            self._require_health(peers(run, member), "can't restart now")
            all_facts = {each: run.facts(each) for each in run.members}
            if error := restart_error(cluster, all_facts, member, role, self.updates):
                raise RefusedError(error)
            self._left.add(role)
            if role == "app":
                self._carry_out(self._rollout(suspends=member.name), "can't restart now")
            elif role == "lb" and shares_address(cluster):
                move_address(run, member, cluster.lb)
            elif (
                role == "redis" and cluster.redis_group.replicates and is_primary(all_facts[member])
            ):
                self.host.log("makes a replica the primary")
                command(run, member, f"sh {run.paths.handover_script_file}")

    def _reboot(self) -> None:
        run, seconds = self.run, self.run.settings.reboot_timeout
        self.host.log("reboots")
        later = "systemd-run --on-active=1 --timer-property=AccuracySec=100ms"
        command(run, self.member, f"touch {BEFORE_REBOOT} && {later} systemctl reboot")

        def responds(member: Member) -> bool:
            return run.ask(
                member, HAS_REBOOTED_SCRIPT, {"marker": BEFORE_REBOOT}, timeout=10
            ).succeeded

        def is_back() -> bool:
            if reconnect(self.host) or not responds(self.member):
                return False
            # Reconnect to the other hosts too, because the rebooted host may be their SSH bastion.
            Group().map(lambda each: responds(each) or reconnect(run.host(each)), run.members)
            # The deploy lock may have expired during a long reboot. The host counts as back only
            # after the background renewal has regained the lock.
            return run.lease.lost_on is None

        limit = stop_after_delay(seconds)
        try:
            Retrying(retry=retry_if_not_result(bool), stop=limit, wait=wait_fixed(3))(is_back)
        except RetryError:
            raise RefusedError(
                f"{self.member.name} is not back {seconds} s after its reboot (reboot_timeout): "
                "look at its console."
            ) from None
