"""The released name of this import, which a copy of group_data/all.py may have."""

from roles.engine.ssh.transport import prompt_transport

__all__ = ["prompt_transport"]
