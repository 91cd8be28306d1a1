"""Prints the systemd unit of each Java process.

If the unit is dedicated to the process, the output includes the names of the unit's options, such
as ExecStart. For another program's unit, such as cron.service, the output has only the unit's name.
"""

import re

from roles.agent.adoption.own_unit import containing_service, unit_of
from roles.agent.machine.machine import Machine


def main(machine: Machine) -> None:
    found = machine.commands.output("sh", "-c", "grep -lsx java /proc/[0-9]*/comm")
    for process in map(int, re.findall(r"\d+", found)):
        if unit := unit_of(machine, process):
            machine.say(f"{process}:unit {unit}")
            text = machine.commands.output("systemctl", "cat", unit)
            for option in re.findall(r"^\s*([A-Za-z]+)[ \t]*=", text, re.MULTILINE):
                machine.say(f"{process}:unit_option {option}")
        else:
            machine.say(f"{process}:foreign_unit {containing_service(machine, process)[1]}")
