"""Prints the systemd unit of each Java process.

If the unit is dedicated to the process, the output includes the unit's options, without the values
that may hold a secret. For another program's unit, such as cron.service, the output has only the
unit's name.
"""

import re
from collections.abc import Iterator

from roles.agent.adoption.own_unit import containing_service, unit_of
from roles.agent.machine.machine import Machine

OPTION = re.compile(r"^[ \t]*([A-Za-z]+)[ \t]*=[ \t]*(.*)", re.MULTILINE)
WITH_PUBLIC_VALUE = re.compile(
    r"After|Wants|WantedBy|Restart(Sec)?|Standard(Input|Output|Error)|SyslogIdentifier|LimitNOFILE"
    r"|Timeout\w*Sec|KillMode|KillSignal|DynamicUser"
)


def options_in(unit_text: str) -> Iterator[str]:
    """Yield NAME=VALUE or only NAME for each option. ExecStart has its program as the value."""
    without_comments = re.sub(r"(?m)^[ \t]*[#;].*\n?", "", unit_text)
    for name, value in OPTION.findall(without_comments.replace("\\\n", " ")):
        if name == "ExecStart":
            yield f"{name}={''.join(value.split()[:1])}"
        else:
            yield f"{name}={value.strip()}" if WITH_PUBLIC_VALUE.fullmatch(name) else name


def main(machine: Machine) -> None:
    found = machine.commands.output("sh", "-c", "grep -lsx java /proc/[0-9]*/comm")
    for process in map(int, re.findall(r"\d+", found)):
        if unit := unit_of(machine, process):
            machine.say(f"{process}:unit {unit}")
            text = machine.commands.output("systemctl", "cat", unit)
            for option in options_in(text):
                machine.say(f"{process}:unit_option {option}")
        else:
            machine.say(f"{process}:foreign_unit {containing_service(machine, process)[1]}")
