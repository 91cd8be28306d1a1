"""Declares a script that runs on the hosts. scripts.py runs it."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath


@dataclass(frozen=True)
class Script:
    """A shell script or an entry point of the agent, by its path in the repository.

    `inputs` names the variables that each call must pass, separated by spaces. It omits the paths
    and the variables of the deploy lock, which every step gets.
    """

    path: str
    inputs: str = ""

    @property
    def name(self) -> str:
        return PurePosixPath(self.path).stem

    def require_inputs(self, variables: Mapping[str, str]) -> None:
        """Raises ValueError, because the shell would take a missing variable for an empty one."""
        if missing := [name for name in self.inputs.split() if name not in variables]:
            raise ValueError(f"{self.path} needs the variables {', '.join(missing)}")
