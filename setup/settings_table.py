"""Generates the references in docs/settings.md and docs/commands.md.

python -m setup.settings_table            writes them
python -m setup.settings_table --check    fails if one is out of date
"""

import ast
import io
import json
import re
import sys
import tokenize
from collections.abc import Iterator
from pathlib import Path

from setup.command_reference import command_tables
from setup.setting_values import example_of, values_of

PROJECT = Path(__file__).parent.parent
DOCS = PROJECT / "docs"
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


def settings(source: str) -> Iterator[tuple[dict[str, str], str]]:
    """Yield the defaults below each comment, as they are written, together with the comment."""
    comments = {
        token.start[0]: token.string.removeprefix("#").strip()
        for token in tokenize.generate_tokens(io.StringIO(source).readline)
        if token.type == tokenize.COMMENT
    }
    defaults, explanation = dict[str, str](), ""
    for statement in ast.parse(source).body:
        if not isinstance(statement, ast.Assign | ast.AnnAssign) or statement.value is None:
            continue
        target = statement.target if isinstance(statement, ast.AnnAssign) else statement.targets[0]
        assert isinstance(target, ast.Name)
        above = list[str]()
        line = statement.lineno - 1
        while line in comments:
            above.insert(0, comments[line])
            line -= 1
        if above:
            if defaults:
                yield defaults, explanation
            defaults, explanation = {}, " ".join(above)
        defaults[target.id] = ast.get_source_segment(source, statement.value) or ""
    yield defaults, explanation


def _as_python(value: object) -> str:
    return repr(value) if value is True else json.dumps(value)


def _entry(defaults: dict[str, str], explanation: str) -> Iterator[str]:
    yield f"### {', '.join(defaults)}\n"
    # Markdown would hide <app_name>, and take a * for emphasis.
    text = re.sub(r"[<*]", r"\\\g<0>", explanation)
    yield re.sub(r"docs/([a-z-]+\.md)", r"[\1](\1)", text) + "\n"
    yield "| default | values | example |\n| --- | --- | --- |"
    for name, default in defaults.items():
        values, example = values_of(name).replace("*", r"\*"), _as_python(example_of(name))
        yield f"| `{name} = {default}` | {values} | `{example}` |"
    yield ""


def setting_entries() -> str:
    """Return each setting with its explanation, default, values and an example."""
    lines = []
    for group, title in GROUPS.items():
        lines.append(f"## {title}\n")
        source = (PROJECT / "group_data" / f"{group}.py").read_text(encoding="utf-8")
        for defaults, explanation in settings(source):
            # The kit's own transport for paramiko is nothing to change.
            if "ssh_paramiko_connect_kwargs" not in defaults:
                lines += _entry(defaults, explanation)
    return "".join(f"{line}\n" for line in lines)


def _is_current(page: Path, generated: str, writes: bool) -> bool:
    text = page.read_text(encoding="utf-8")
    wanted = TABLE.sub(lambda found: generated, text)
    if writes:
        page.write_text(wanted, encoding="utf-8")
    elif wanted != text:
        print(f"docs/{page.name} is out of date: run `make settings-table`.")
    return writes or wanted == text


def main() -> int:
    """Write or check the references, and return the exit code."""
    pages = {"settings.md": setting_entries(), "commands.md": command_tables()}
    writes = "--check" not in sys.argv
    current = [_is_current(DOCS / name, text, writes) for name, text in pages.items()]
    return int(not all(current))


if __name__ == "__main__":
    sys.exit(main())
