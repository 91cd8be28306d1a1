"""Decides from an element's `style` attribute whether a browser hides the element."""

import re

# Comments, strings and brackets can contain semicolons and colons that are not separators.
COMMENT_OR_STRING = re.compile(r"""/\*.*?(\*/|$)|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'""", re.DOTALL)
BRACKETS = re.compile(r"\([^()]*\)")
IMPORTANT = re.compile(r"\s*!\s*important$")
TRANSPARENT = re.compile(r"(0+\.?0*|\.0+)%?")


def declarations(style: str) -> dict[str, str]:
    """Return the effective value of each CSS property, in lower case, without strings and brackets.

    A later declaration replaces an earlier one, unless only the earlier one is !important.
    """
    plain = BRACKETS.sub("()", COMMENT_OR_STRING.sub(" ", style)).lower()
    normal, important = dict[str, str](), dict[str, str]()
    for declaration in plain.split(";"):
        name, _, text = (part.strip() for part in declaration.partition(":"))
        if value := IMPORTANT.sub("", text):
            (normal if value == text else important)[name] = value
    return normal | important


def hides_content(style: str, is_hidden_by_default: bool) -> bool:
    """Return whether an element is hidden with all its descendants, whatever their own styles."""
    values = declarations(style)
    display = values.get("display", "none" if is_hidden_by_default else "")
    return display == "none" or bool(TRANSPARENT.fullmatch(values.get("opacity", "")))


def own_visibility(style: str) -> bool | None:
    """Return whether `visibility` shows an element; None if the element inherits that property."""
    value = declarations(style).get("visibility", "")
    return {"visible": True, "hidden": False, "collapse": False}.get(value)
