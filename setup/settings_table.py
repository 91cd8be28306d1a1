"""Generates the reference in docs/settings.md.

python -m setup.settings_table            writes it
python -m setup.settings_table --check    fails if it is out of date
"""

import ast
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from setup.setting_values import example_of, values_of

PROJECT = Path(__file__).parent.parent
PAGE = PROJECT / "docs/settings.md"
# group_data/lab.py is left out: it contains no defaults.
GROUPS = {
    "all": "The whole site",
    "app": "App servers",
    "lb": "Load balancers",
    "redis": "Redis hosts",
}
TABLE = re.compile(
    r"(?<=<!-- made by `make settings-table` -->\n).*?(?=<!-- its end -->)", re.DOTALL
)


def defaults(source: str) -> Iterator[tuple[str, str]]:
    """Yield the name of each setting, and its default as it is written."""
    for statement in ast.parse(source).body:
        match statement:
            case (
                ast.Assign(targets=[ast.Name(name)], value=ast.expr() as value)
                | ast.AnnAssign(target=ast.Name(name), value=ast.expr() as value)
            ):
                yield name, ast.get_source_segment(source, value) or ""


def _row(name: str, default: str) -> str:
    example = example_of(name)
    as_python = repr(example) if example is True else json.dumps(example)
    # Markdown would take a * for emphasis.
    values = values_of(name).replace("*", r"\*")
    return f"| `{name} = {default}` | {values} | `{as_python}` |\n"


def _table(group: str) -> str:
    source = (PROJECT / "group_data" / f"{group}.py").read_text(encoding="utf-8")
    # The kit's own transport for paramiko is nothing to change.
    rows = (_row(*each) for each in defaults(source) if each[0] != "ssh_paramiko_connect_kwargs")
    head = f"## {GROUPS[group]}\n\n| default | values | example |\n| --- | --- | --- |\n"
    return f"{head}{''.join(rows)}\n"


def main() -> int:
    """Write or check the reference, and return the exit code."""
    text = PAGE.read_text(encoding="utf-8")
    wanted = TABLE.sub(lambda found: "".join(map(_table, GROUPS)), text)
    if "--check" not in sys.argv:
        PAGE.write_text(wanted, encoding="utf-8")
    elif wanted != text:
        print("docs/settings.md is out of date: run `make settings-table`.")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
