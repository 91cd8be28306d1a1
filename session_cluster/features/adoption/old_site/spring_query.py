"""Asks Spring for the properties of a hand-made site's app (the old app), for `init --adopt`.

Only Spring knows which files, imports and modules count. So the old app's JAR starts once more with
the same options, variables, user and folder, and the library's `PropertyQuery` answers.
"""

from base64 import b64decode, b64encode
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from roles.agent.facts import facts_in
from roles.agent.slots.environment_file import Environment, environment_text
from roles.app.files import LIBRARY, SANDBOX
from roles.app.spring import canonical
from roles.engine.declared_script import Script
from session_cluster.features.adoption.old_site.front import RunningApp
from session_cluster.features.adoption.old_site.java_command import OPTION_VARIABLES, argument_file
from session_cluster.features.adoption.old_site.launch_configuration import (
    VARIABLE,
    read_launch_configuration,
)
from session_cluster.features.adoption.old_site.survey import Process

QUERY_SCRIPT = Script(
    "session_cluster/features/adoption/old_site/scripts/ask_spring.sh",
    "loader library environment arguments user_id sandbox folder java",
)
# Marks the name of a property that is a list. Its answer has the elements, separated by commas.
LIST = "[]"
# The JVM must leave memory and CPU time for the site, and must not open the app's log files.
QUERY_OPTIONS = (
    "-Xmx128m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-XX:-UsePerfData",
    "-XX:+ExitOnOutOfMemoryError",
    "-Dorg.springframework.boot.logging.LoggingSystem=none",
)
QUERY_SANDBOX = (
    # RemoveIPC would delete the shared memory of the user's other programs.
    *(each for each in SANDBOX if not each.startswith(("RemoveIPC=", "ProtectHome="))),
    "ProtectHome=read-only",
    "PrivateNetwork=yes",
    # A Unix socket could lead to a local database.
    "RestrictAddressFamilies=AF_INET AF_INET6",
    # An app may begin by ending its previous instance.
    "SystemCallFilter=~kill pidfd_send_signal",
    "OOMScoreAdjust=1000",
    "CPUWeight=50",
    "RuntimeMaxSec=180",
    "TimeoutStopSec=5",
)


@dataclass(frozen=True, repr=False)
class SpringAnswer:
    """The old app's properties by their canonical names, and the class that stores its sessions.

    If Spring hasn't answered, `failure` says why, and only the launch options are known.
    """

    properties: Mapping[str, str] = field(default_factory=dict)
    sessions: str = ""
    failure: str = ""

    def value(self, *names: str) -> str:
        """Return the value of the first of these properties that is set; "" if none is."""
        values = (self.properties.get(canonical(name.removesuffix(LIST))) for name in names)
        return next(filter(None, values), "")

    @property
    def keeps_sessions_in_redis(self) -> bool:
        return self.sessions.startswith("org.springframework.session.data.redis.")


def ask_spring(instance: RunningApp, names: Iterable[str]) -> SpringAnswer:
    process = instance.process
    groups = (
        f"Group={process.group_id}",
        f"SupplementaryGroups={' '.join(process.further_group_ids)}",
    )
    variables = {
        "loader": b64encode((LIBRARY / "loader.jar").read_bytes()).decode(),
        "library": b64encode((LIBRARY / "library.jar").read_bytes()).decode(),
        "environment": environment_text(Environment(query_variables(process, names))),
        "arguments": argument_file(query_arguments(process)),
        "user_id": process.user_id,
        "sandbox": "\n".join([*QUERY_SANDBOX, *groups]),
        "folder": process.folder,
        # An upgrade of Java has replaced the file that the process runs.
        "java": process.java.removesuffix(" (deleted)"),
    }
    return answer_in(instance.host.ask(QUERY_SCRIPT, variables), process)


def query_variables(process: Process, names: Iterable[str]) -> dict[str, str]:
    own = {
        name: value
        for name, value in process.variables.items()
        if VARIABLE.fullmatch(name) and name not in OPTION_VARIABLES
    }
    return {**own, "SESSION_CLUSTER_QUERY": " ".join(names)}


def query_arguments(process: Process) -> list[str]:
    """Return the old command, without the options for memory, agents, debugging and JMX."""
    command = process.java_command
    options = [
        each
        for each in command.options
        if each.startswith(("-D", "--")) and not each.startswith("-Dcom.sun.management.")
    ]
    return [*options, *QUERY_OPTIONS, "-jar", process.jar, *command.arguments]


def answer_in(lines: Sequence[str], process: Process) -> SpringAnswer:
    found = facts_in(lines)
    # This is the last line of an answer.
    if sessions := found.get("sessions"):
        pairs = (each.partition(" ") for each in found.get("property", ()))
        properties = {
            canonical(name.removesuffix(LIST)): b64decode(value).decode()
            for name, _, value in pairs
        }
        return SpringAnswer(properties, sessions[0])
    given = read_launch_configuration(process).given
    failures = found.get("failure") or ["the JVM has ended without an answer"]
    return SpringAnswer({canonical(name): given[name] for name in given}, failure=failures[-1])
