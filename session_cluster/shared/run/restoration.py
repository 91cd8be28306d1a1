"""Decides with which secrets a manual rollback restores its revision."""

from functools import partial

from roles.agent.slots.facts import Revision, SlotFacts
from roles.app.own_files import missing_file_error
from roles.app.revisions import has_same_jar, most_recent_server, revisions_after
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.once import Once
from session_cluster.shared.run.hosts import ClusterHosts
from session_cluster.shared.run.kept_secrets import (
    Restored,
    Secrets,
    declared_in,
    secrets_of,
    with_secrets,
)
from session_cluster.shared.run.revision_files import (
    RevisionFiles,
    running_files,
    slot_files,
    stored_files,
)


class Restoration:
    """A rollback to `target`. Its methods raise RefusedError if a server's files can't be read.

    Today's secrets are read from one server, before any server has changed. So all servers get the
    same secrets, and the operator needn't export them.
    """

    def __init__(self, hosts: ClusterHosts, target: Revision) -> None:
        self._hosts, self._target = hosts, target
        all_facts = {server.name: hosts.facts(server) for server in hosts.cluster.app}
        self._server = hosts.cluster.member(most_recent_server(all_facts))
        facts = hosts.facts(self._server)
        running = facts.revision or target.name
        since_target = revisions_after(all_facts, target.name)
        self._between = [
            name for name in since_target if name != running and name not in facts.rolled_back
        ]
        undone_earlier = revisions_after(all_facts, running)
        # A rollback of settings alone is how an operator undoes a wrong secret. One that follows
        # the rollback of a JAR only looks further back for a release that works.
        self.keeps_secrets = not all(
            has_same_jar(name, target.name) for name in (running, *undone_earlier)
        )
        self.undoes_last_deploy = not self._between and not undone_earlier
        self._running = Once(partial(running_files, hosts, self._server))

    def restored(self, server: Member) -> Restored:
        """Return the files with which a server starts the target."""
        return self._adapted(stored_files(self._hosts, server, self._target.name))

    def has_replaced_secrets(self, server: Member, slot: SlotFacts) -> bool:
        """Return whether a slot that already runs the target must restart for today's secrets."""
        return self.keeps_secrets and bool(
            self._adapted(slot_files(self._hosts, server, slot)).kept
        )

    def stored_secrets(self) -> Secrets:
        """Return the secrets that the target last ran with."""
        return self._secrets_of(stored_files(self._hosts, self._server, self._target.name))

    def restored_secrets(self) -> Secrets:
        return self._secrets_of(self.restored(self._server).files)

    def todays_secrets(self) -> Secrets:
        running, stored = self._running.get(), self._stored_names()
        return secrets_of(running, self._declared_today() | stored)

    def _adapted(self, files: RevisionFiles) -> Restored:
        if not self.keeps_secrets:
            return Restored(files)
        return with_secrets(files, self._latest_of_removed().updated(self.todays_secrets()))

    def _latest_of_removed(self) -> Secrets:
        """Return the target's secrets that were removed since, each with its last value."""
        stored, today = self.stored_secrets(), self.todays_secrets()
        removed = stored.by_name.keys() - today.by_name.keys()
        latest = Secrets({}, {})
        for name in self._between if removed else ():
            found = secrets_of(stored_files(self._hosts, self._server, name), removed)
            latest = latest.updated(found.only(removed))
        return latest

    def _secrets_of(self, files: RevisionFiles) -> Secrets:
        return secrets_of(files, self._declared_today())

    def _stored_names(self) -> set[str]:
        return declared_in(stored_files(self._hosts, self._server, self._target.name).environment)

    def _declared_today(self) -> set[str]:
        settings, noted = self._hosts.settings, declared_in(self._running.get().environment)
        if not noted and (error := missing_file_error({}, settings.app_env_file)):
            raise RefusedError(
                f"{error} The rollback needs the names of its variables, to keep today's secrets: "
                "provide the file, or list the secrets' names in app_secrets and add "
                "--data app_env_file= to the command."
            )
        return {*noted, *settings.app_secrets, *settings.env_file_variables}
