"""Evaluates the `map` blocks of a rendered nginx file, as nginx does for a request."""

import re
from itertools import chain

from roles.lb.syntax import parse

VARIABLE = re.compile(r"\$(\w+)")


class Maps:
    def __init__(self, text):
        blocks = parse(text).named("map", "split_clients")
        self._blocks = {block.values[1].removeprefix("$"): block for block in blocks}

    def value(self, name, request):
        """Return a variable's value; `request` has the variables that no map defines."""
        if name in request or name not in self._blocks:
            return request.get(name, "")
        block = self._blocks[name]
        key = self._expand(block.value, request)
        exact = (each for each in block.children if each.name == key)
        matching = (each for each in block.children if _matches(each.name, key))
        entry = next(chain(exact, matching, block.named("default")))
        return self._expand(entry.value, request)

    def choices(self, name):
        """Return the values of a `split_clients` block."""
        return [each.value for each in self._blocks[name].children]

    def _expand(self, text, request):
        return VARIABLE.sub(lambda found: self.value(found[1], request), text)


def _matches(entry, key):
    if entry.startswith("~*"):
        return re.search(entry[2:], key, re.IGNORECASE)
    return entry.startswith("~") and re.search(entry[1:], key)
