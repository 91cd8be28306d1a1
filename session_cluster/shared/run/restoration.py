"""Decides with which secrets a manual rollback restores its revision."""

from functools import partial

from roles.agent.slots.facts import Revision, SlotFacts
from roles.app.revisions import has_same_jar, most_recent_server
from roles.engine.member import Member
from roles.engine.steps.once import Once
from session_cluster.shared.run.hosts import ClusterHosts
from session_cluster.shared.run.kept_secrets import (
    Configuration,
    Restored,
    earlier_values,
    with_todays_secrets,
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
        name = most_recent_server(all_facts)
        running = all_facts[name].revision
        # A rollback of settings alone is how an operator undoes a wrong secret.
        self._keeps_secrets = running is not None and not has_same_jar(running, target.name)
        self._changes_revision = running not in (None, target.name)
        self._today = Once(partial(running_files, hosts, hosts.cluster.member(name)))

    def restored(self, server: Member) -> Restored:
        """Return the files with which a server starts the target."""
        return self._adapted(stored_files(self._hosts, server, self._target.name))

    def has_replaced_secrets(self, server: Member, slot: SlotFacts) -> bool:
        """Return whether a slot that already runs the target must restart for today's secrets."""
        return self._keeps_secrets and bool(
            self._adapted(slot_files(self._hosts, server, slot)).kept
        )

    def earlier_values(self, server: Member) -> list[str]:
        """Return the names of the secrets and URLs that go back to an earlier value."""
        if not self._changes_revision:
            return []
        restored = self._parsed(self.restored(server).files)
        return earlier_values(restored, self._parsed(self._today.get()))

    def _adapted(self, files: RevisionFiles) -> Restored:
        if not self._keeps_secrets:
            return Restored(files)
        return with_todays_secrets(self._parsed(files), self._parsed(self._today.get()))

    def _parsed(self, files: RevisionFiles) -> Configuration:
        settings = self._hosts.settings
        return Configuration(files, set(settings.app_secrets), set(settings.env_file_variables))
