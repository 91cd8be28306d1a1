"""Says which values a setting accepts, and gives an example, from the field that validates it."""

import json
from typing import Annotated, Any

from pydantic import TypeAdapter, ValidationError

from session_cluster.shared.cluster.settings import Settings

# The values and an example of those that the SSH connection reads, instead of `Settings`.
OF_SSH = {
    "ssh_strict_host_key_checking": ('"yes", "accept-new" or "no"', "accept-new"),
    "ssh_known_hosts_file": ("a path on this machine", "keys/known_hosts"),
    "sudo_password_from": ("the name of an environment variable", "DEPLOY_SUDO"),
}
KINDS = {"boolean": "True or False", "array": "a list", "object": "a dictionary", "string": "text"}
# Types with their own validator name their range when they refuse this.
OUT_OF_RANGE = "9999w"


def adapter_of(name: str) -> TypeAdapter[Any]:
    field = Settings.model_fields[name]
    return TypeAdapter(Annotated[field.annotation, field])  # type: ignore[arg-type]


def example_of(name: str) -> object:
    if name in OF_SSH:
        return OF_SSH[name][1]
    examples = Settings.model_fields[name].examples
    assert examples, f"{name} has no example: declare its field with setting()."
    return examples[0]


def values_of(name: str) -> str:
    if name in OF_SSH:
        return OF_SSH[name][0]
    adapter = adapter_of(name)
    schema, *others = adapter.json_schema().get("anyOf") or [adapter.json_schema()]
    if "enum" in schema:
        *first, last = map(json.dumps, schema["enum"])
        values = f"{', '.join(first)} or {last}"
    elif "maximum" in schema:
        values = f"{schema['minimum']} to {schema['maximum']}"
    elif accepts := Settings.model_fields[name].description:
        values = accepts
    else:
        values = KINDS.get(schema.get("type", "")) or _range_of(adapter)
    return f"{values}; or None" if others else values


def _range_of(adapter: TypeAdapter[Any]) -> str:
    try:
        adapter.validate_python(OUT_OF_RANGE)
    except ValidationError as error:
        return str(error.errors()[0]["ctx"]["error"])
    return "a path on this machine"
