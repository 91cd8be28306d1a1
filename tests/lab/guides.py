"""Follow the manual's guides on a lab: write their files, run their commands, compare the output.

A code block that begins with `# FILE` is added to that file. In a `console` block, a command
follows `$ `, and "…" stands for output that is left out.
"""

import re
import shlex
from dataclasses import dataclass, field

from lab.topology import PROJECT
from tests.lab.installed import InstalledKit

# What differs between two runs: IDs, times and counts, but not a count of 0, a status or a port.
VARYING = {
    r"…": ".*",
    # A short phase has no time.
    r" \(\d+ s\)$": "",
    r"\d+\.\d+\.\d+\.\d+": r"\S+",
    r"[0-9a-f]{8,}(-[0-9a-f]{4,})*": "[0-9a-f-]+",
    r"(blue|green)\b": "(blue|green)",
    r"0(?![\d.:]| s\b)": "0",
    r"\d+(\.\d+)?": r"[\d.]+",
    # Java 21 adds to the message of Java 17.
    r"Connection refused": r"Connection refused( \(connect failed\))?",
    r" +": " +",
    r"─+": "─+",
}
# A reader answers these commands' questions.
ANSWERS = {
    **dict.fromkeys(("deploy", "rollback", "drain", "drill"), ("-y",)),
    "host-keys": ("--add",),
}


def blocks(place):
    """Return the language and text of the code blocks in `page`, `page#` or `page#Heading`.

    A section ends at the next heading of any level.
    """
    page, is_part, heading = place.partition("#")
    text = (PROJECT / f"docs/{page}.md").read_text(encoding="utf-8")
    if is_part:
        introduction, *sections = re.split(r"\n##+ ", text)
        titled = {section.partition("\n")[0]: section for section in sections}
        text = titled[heading] if heading else introduction
    return re.findall(r"(?ms)^```(\w*)\n(.+?)^```", text)


def session(block):
    """Return the commands of a console block, each with the lines that it is shown to print."""
    parts = re.split(r"(?m)^\$ ", block)[1:]
    return [(command, shown) for command, *shown in map(str.splitlines, parts)]


def missing_lines(shown, output):
    return [line for line in shown if not re.search(_pattern(line.strip()), output)]


def _pattern(line):
    if fixed := re.match(r"(status|port) \d+", line):
        return rf"{fixed[0]}\b{_pattern(line[fixed.end() :])}"
    for varying, pattern in VARYING.items():
        if found := re.match(varying, line):
            return pattern + _pattern(line[found.end() :])
    return line and re.escape(line[0]) + _pattern(line[1:])


@dataclass(frozen=True)
class Reader:
    """Follows guides in a kit's folder, with the lab's `names` in place of the examples."""

    kit: InstalledKit
    names: dict[str, str] = field(default_factory=dict)
    init_options: tuple[str, ...] = ()
    variables: dict[str, str] = field(default_factory=dict)

    @classmethod
    def on(cls, rig, kit, hosts=("app1", "app2", "app3")):
        """Return a reader for whom 203.0.113.10, .11 and .12 are these hosts of a lab."""
        names = {"ubuntu@": "admin@"}
        for number, host in enumerate(hosts, 10):
            if host in rig.members("app"):
                names[f"203.0.113.{number}"] = rig.visible_address(host)
                names[f"10.0.0.{number}"] = rig.address(host)
        return cls(kit, names, (f"--ssh-key={rig.topology.state}/id_ed25519", "--add-host-keys"))

    def follow(self, place, exit_codes=None, unnamed_hosts=()):
        """Do what a part of a guide says, and return the output; `exit_codes` are by command.

        The guide's output calls `unnamed_hosts` by name, whereas this site has only addresses.
        """
        outputs = []
        for language, text in blocks(place):
            if language == "console":
                for name in unnamed_hosts:
                    text = text.replace(name, "203.0.113.10")
                outputs += [self._type(*step, exit_codes or {}) for step in session(text)]
            elif file := re.match(r"# (\S+)\n", self._for_lab(text)):
                self.add(file[1], file.string)
        assert outputs, f"{place} has no command"
        return "".join(outputs)

    def add(self, name, text):
        file = self.kit.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        with file.open("a", encoding="utf-8") as opened:
            opened.write(f"\n{text}\n")

    def _type(self, line, shown, exit_codes):
        program, command, *arguments = shlex.split(self._for_lab(line), comments=True)
        if program == "export":
            self.variables.update([command.split("=")])
            return ""
        assert program == "session-cluster"
        arguments += self.init_options if command == "init" else ANSWERS.get(command, ())
        exit_code = exit_codes.get(command, 0)
        output = self.kit.run(command, *arguments, exit_code=exit_code, **self.variables)
        assert missing_lines(shown, output) == [], f"{line} has printed:\n{output}"
        return output

    def _for_lab(self, text):
        for example, name in self.names.items():
            text = text.replace(example, name)
        return text
