"""Keeps a run within the MaxSessions of a hardened sshd."""

from pyinfra.api import Host

from roles.engine.pyinfra_internals import client_of
from roles.engine.scripts import MAX_SCRIPTS, SCRIPT_LIMIT
from roles.engine.ssh.spare_shells import ClientWithSpareShells

DEFAULT_MAX_SESSIONS = 10
# pyinfra keeps its SFTP session open after an upload.
UPLOAD_SESSIONS = 1


def respect_session_limit(host: Host, max_sessions: int | None) -> None:
    """Run fewer scripts at once, and keep no spare shells, if MaxSessions is below the default."""
    if max_sessions is None or max_sessions >= DEFAULT_MAX_SESSIONS:
        return
    for_scripts = max(max_sessions - UPLOAD_SESSIONS, 1)
    host.connector_data[SCRIPT_LIMIT] = min(for_scripts, MAX_SCRIPTS)
    client = client_of(host)
    if isinstance(client, ClientWithSpareShells):
        client.stop_keeping_spares()
