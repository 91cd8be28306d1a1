"""Reads the files of running JVMs whose library states no protocol (library/README.md)."""

import re
from collections.abc import Collection

from roles.agent.machine.machine import Machine

# Since version 0.6.0, every JVM that can follow an order has one of these lines in its description.
LINES_OF_PROTOCOL_1 = {"inspects", "cookiescope"}
# The report of version 0.2.0 is one line. Three numbers count the loaded, live and expired
# sessions. The fourth counts the unserializable ones among up to SAMPLE sessions. The last field is
# true if Tomcat saves the sessions at shutdown.
ONE_LINE_REPORT = r"(\d{1,10}) (\d{1,10}) (\d{1,10}) (\d{1,10}) (true|false)$"
SAMPLE = 200


def unstated_protocol(description_keys: Collection[str]) -> int:
    return 0 if LINES_OF_PROTOCOL_1.isdisjoint(description_keys) else 1


def as_report_lines(machine: Machine, unit: str, sessions_folder: str, report: str) -> str:
    """Convert a one-line report of session counts to lines of `key value`."""
    if not (found := re.match(ONE_LINE_REPORT, report, re.MULTILINE)):
        return report
    loaded, live, expired, sampled = map(int, found.groups()[:4])
    lines = f"loaded {loaded}\nlive {live}\nexpired {expired}\n"
    if found[5] == "true" and _saves_where_the_next_jvm_looks(machine, unit, sessions_folder):
        lines += f"unsaveable {sampled * max(live, SAMPLE) // SAMPLE}\n"
    return lines


def _saves_where_the_next_jvm_looks(machine: Machine, unit: str, sessions_folder: str) -> bool:
    variables = machine.processes.environment(machine.systemd.main_process(unit))
    folder = variables.get("SERVER_SERVLET_SESSION_STOREDIR")
    return "SLOT_REPORT" not in variables or folder == sessions_folder
