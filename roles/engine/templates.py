"""Renders the files for the hosts from templates/."""

import os
from functools import cache
from pathlib import Path

from jinja2 import Environment, FileSystemBytecodeCache, FileSystemLoader, StrictUndefined

from roles.engine.folders import KIT
from roles.engine.version import VERSION

TEMPLATES = KIT / "templates"


def jinja_for(folder: Path) -> Environment:
    return Environment(
        loader=FileSystemLoader(folder),
        undefined=StrictUndefined,
        autoescape=False,
        keep_trailing_newline=True,
        trim_blocks=True,
        lstrip_blocks=True,
    )


@cache
def _jinja() -> Environment:
    jinja = jinja_for(TEMPLATES)
    # Cache the compiled templates on disk. This saves about 5% of the time of a no-op deploy.
    if os.access(compiled := Path(__file__).with_name("__pycache__"), os.W_OK):
        jinja.bytecode_cache = FileSystemBytecodeCache(str(compiled), f"{VERSION}-%s.jinja")
    return jinja


def render(template: str, **values: object) -> str:
    """Render a template; a missing value is an error."""
    return _jinja().get_template(template).render(**values)
