"""Recognises secrets in the app's configuration, by the property name or the place in a URL."""

import re

SECRET_NAME = re.compile(r"(?i)pass|pwd|secret|token|credential|key$")
# Matches the password in ://user:password@, and in Oracle's :thin:user/password@.
IN_LOGIN = re.compile(r"""(?:://[^\s/:@]*:|:thin:\w+/)([^\s/"']*)@""")
IN_PARAMETER = re.compile(
    r"""(?i)[?&;][\w.-]{0,40}(?:password|pwd|secret|token|key)=([^\s&;"']*)"""
)
# Matches name=value and name: value, as in .properties files, YAML, JSON and JVM options.
ASSIGNMENT = re.compile(r"""(?<![\w.-])([\w.-]+)["']?[ \t]*[=:][ \t]*["']?([^\s"',{]+)""")
PRIVATE_KEY = re.compile(r"PRIVATE KEY-----([\w\s+/=]+)-----END")


def passwords_in_urls(text: str) -> list[str]:
    """Return the passwords and tokens of all URLs in a text, including empty ones."""
    return [*IN_LOGIN.findall(text), *IN_PARAMETER.findall(text)]


def secrets_in_text(text: str) -> list[str]:
    """Return what looks like a secret in a file of any format."""
    named = [value for name, value in ASSIGNMENT.findall(text) if SECRET_NAME.search(name)]
    return [*named, *passwords_in_urls(text), *PRIVATE_KEY.findall(text)]


def without_url_passwords(text: str) -> str:
    def hide(found: re.Match[str]) -> str:
        whole = found.string
        return f"{whole[found.start() : found.start(1)]}***{whole[found.end(1) : found.end()]}"

    return IN_PARAMETER.sub(hide, IN_LOGIN.sub(hide, text))
