"""Runs the script that changes a slot, with all that it must know."""

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Literal

from roles.agent.limits import BUSY_TIMEOUT, HANDOVER_SECONDS
from roles.agent.slots.candidate import file_lines
from roles.app.environment import render_lines
from roles.app.files import slot_variables
from roles.app.own_files import read_app_files
from roles.app.spring import stop_seconds
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.redis.app_environment import redis_place, redis_tls_variables
from session_cluster.rollout.migrations.locations import DesiredMigrations
from session_cluster.rollout.migrations.log import LINES
from session_cluster.rollout.model import Slot
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.journey import variables as variables_of_journey
from session_cluster.shared.cluster.secrets import secrets_in_settings
from session_cluster.shared.cluster.stored_journey import stored_text
from session_cluster.shared.run.decision import Decision

# "restore" undoes a failed deploy.
How = Literal["deploy", "rollback", "restore"]
# Runs a script under the deploy lock: the host, the script, its variables and its time limit.
Change = Callable[[Member, str, Mapping[str, str], int], ScriptResult]
NO_FILES = dict.fromkeys(
    ("environment", "properties", "unit_text", "migrations", "locations", "file_lines", "journey"),
    "",
)
HANDOVER_PHASES = {"offer": 3, "share": 1, "accept": 1, "stop": 2}


@dataclass(frozen=True)
class SlotScript:
    """The script `slot`; only a deploy sends it files, and reads the migrations."""

    cluster: Cluster
    decision: Decision
    how: How
    migrations: DesiredMigrations
    change: Change

    def run(
        self, action: str, slot: Slot, process: int, seconds: int, can_drain: bool
    ) -> ScriptResult:
        """Run an action on a slot whose JVM was `process` when the run planned it."""
        settings, member = self.cluster.settings, self.cluster.member(slot.server)
        variables = {
            **slot_variables(settings, member.url_address),
            **NO_FILES,
            **(self._files(action, member) if self.how == "deploy" else {}),
            **self._redis_variables(),
            **{
                key: str(getattr(slot, key))
                for key in ("name", "revision", "store", "id", "port", "until")
            },
            "desired_state": slot.state,
            "action": action,
            "how": self.how,
            "release": self.decision.release,
            "process": str(process),
            "keep_releases": str(settings.keep_releases),
            "can_drain": "yes" * can_drain,
            "seconds": str(seconds),
            "migration_lines": LINES,
        }
        stop = stop_seconds(*settings.given_properties)
        timeout = BUSY_TIMEOUT + stop + settings.start_timeout + settings.readiness_timeout
        timeout += HANDOVER_SECONDS * HANDOVER_PHASES.get(action, 0)
        return self.change(member, "slot", variables, timeout)

    def secrets(self) -> list[str]:
        """Return the secrets on this machine that the script may quote from an app's log."""
        settings = self.cluster.settings
        names = [*settings.app_secrets, *variables_of_journey(settings.journey)]
        exported = (os.environ.get(name, "") for name in names)
        return [self.decision.redis_password() or "", *exported, *secrets_in_settings(settings)]

    def _files(self, action: str, member: Member) -> dict[str, str]:
        if action != "start":
            return self.migrations.files(member.name) if action == "accept" else {}
        return {
            **self.decision.app_files(member),
            **self.migrations.files(member.name),
            "file_lines": file_lines(read_app_files(self.cluster.settings.app_files)),
            "journey": stored_text(self.cluster.settings.journey),
        }

    def _redis_variables(self) -> dict[str, str]:
        """Return today's password and address of Redis, for a revision that a server has kept."""
        cluster, password, place = self.cluster, self.decision.redis_password(), ""
        if cluster.redis and password is not None and not cluster.settings.redis_address:
            tls = redis_tls_variables(cluster.settings.redis_tls, self.decision.redis_ca())
            place = render_lines({**redis_place(cluster.redis_group, password), **tls})
        return {"redis_password": password or "", "redis_place": place}
