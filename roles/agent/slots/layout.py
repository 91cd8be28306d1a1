"""The paths of the app's files on an app server. roles/app/paths.py supplies the values."""

from typing import NamedTuple


class Layout(NamedTuple):
    """The paths and units of one app."""

    app_name: str
    state: str
    lock_file: str
    slots: str
    releases: str
    current: str
    configuration: str
    environment_file: str
    properties_file: str
    app_files_folder: str
    app_state: str
    app_logs: str
    app_temporary: str
    slot_runtime: str
    saved_sessions: str
    loader_jar: str
    unit: str
    unit_file: str
    supervisor_unit: str
    archive_unit: str

    def temporary_folder(self, user: str) -> str:
        """The folder that the slots mount as /tmp.

        Each user has its own, because a start makes the slot's user the owner of all files in it.
        After a change of app_user, the draining JVM would lose its files.
        """
        return f"{self.app_temporary}@{user}"

    @property
    def active_link(self) -> str:
        return f"{self.slots}/active"

    @property
    def accounts(self) -> str:
        return f"{self.slots}/accounts"

    @property
    def side_by_side_marker(self) -> str:
        """Exists if the last attempt to start a second JVM next to the first has succeeded."""
        return f"{self.slots}/side-by-side"

    @property
    def only_server_marker(self) -> str:
        """Exists while nginx has no other app server to send this server's visitors to.

        The library reads from it for how many seconds after a stop it may resume the sessions.
        """
        return f"{self.configuration}/only-server"

    @property
    def unreadable(self) -> str:
        """The list of the unreadable sessions in Redis that the library may end."""
        return f"{self.configuration}/unreadable"

    @property
    def accepted(self) -> str:
        """The IDs that deploys have had in `accept_differences`."""
        return f"{self.state}/accepted"

    @property
    def revisions(self) -> str:
        return f"{self.state}/revisions"

    @property
    def healthy(self) -> str:
        return f"{self.state}/healthy"

    @property
    def shared_sessions(self) -> str:
        return f"{self.saved_sessions}@both"

    @property
    def handover_order(self) -> str:
        return f"{self.slot_runtime}@both"

    @property
    def move_order(self) -> str:
        return f"{self.configuration}/move"

    @property
    def ids_to_move(self) -> str:
        return f"{self.move_order}.ids"

    @property
    def moved_cookie(self) -> str:
        """The file with the cookie name of the sessions that have moved out of Redis."""
        return f"{self.move_order}.cookie"

    @property
    def id_prefixes(self) -> str:
        return f"{self.move_order}.prefixes"

    @property
    def exported_sessions(self) -> str:
        """The path prefix of the undo files for moving sessions from Redis into memory.

        The old JVM saves the sessions in an undo file when it removes them from Redis. If the new
        JVM fails to start, the sessions are restored to Redis from that file. The file's path is
        this prefix plus the old JVM's ID.
        """
        return f"{self.shared_sessions}/exported-"

    @property
    def copies_in_redis(self) -> str:
        return f"{self.shared_sessions}/copies"
