"""Finds the secrets among an app's variables and properties, and the account of each secret.

An account consists of the URLs, hosts and users whose names have the same subject as the secret's.
For example, DB_PASSWORD, DB_USER and spring.datasource.url all have the subject "db".
"""

import re
from collections.abc import Mapping, Set
from dataclasses import dataclass
from functools import cached_property

from roles.app.passwords import SECRET_NAME, passwords_in_urls
from roles.app.spring import canonical
from session_cluster.shared.cluster.database_urls import address, database_name

# These patterns match the end of a name, in lower case and with a space between its words.
SECRET = re.compile(
    r"(pass(word|wd|phrase)|\bpass|pwd|secret|token|credentials?|key( ?id)?|salt|pepper)$"
)
USER = re.compile(r"(user( ?name)?|login|(client|account) ?s?id)$")
PLACE = re.compile(
    r"(ur[li]s?|dsn|host( ?name)?|port|servers?|address(es)?|endpoint|nodes|(?<=db )name"
    r"|(?<=store)( (path|file|location))?)$"
)
# Such a URL is itself the secret, so only its server tells the account.
SECRET_URL = re.compile(r"(hook( ?ur[li])?|dsn)$")
SYNONYMS = {
    "db": re.compile(r"^pg|\b(database|datasource|jdbc|postgres(ql)?|mysql|mariadb)\b"),
    "mail": re.compile(r"\b(smtp|email)\b"),
}
FILLERS = {"spring", "data", "hikari", "api", "access", "base", "client", "secret", "key"}
# With these subjects, a URL or port is the app's own, and so no part of a secret's account.
OWN_SUBJECTS = {"", "app", "server", "site"}
# Matches the values of settings such as token-validity=30m, whose names only suggest a secret.
PLAIN_VALUE = re.compile(r"(?i)|\d+[a-z]{0,2}|pt?\d\w*|[a-z_ -]{1,15}|(\w+:|/).*")
BOOLEAN = re.compile("(?i)true|false")
RANDOM_VALUE = re.compile(r"(?=.*\d)(?=.*[A-Za-z])(?=.*[A-Za-z0-9]{16})[\w+=.-][\w+/=.-]*")
URL = re.compile(r"[\w:+.-]+://|jdbc:")
USER_IN_URL = re.compile(r"(?i)(?://|:thin:)([^/:@]*)[:/][^/@]*@|[?&;]user(?:name)?=([^&;]*)")
PLACEHOLDER = re.compile(r"\$\{([\w.-]+)(?::[^}]*)?\}")


@dataclass(frozen=True, repr=False)
class Credentials:
    """The variables and properties of one revision. All methods take a canonical name.

    `given` has the values by name, in ascending precedence. `declared` has the names in
    app_secrets, and `private` those in app_env_file.
    """

    given: Mapping[str, str]
    declared: Set[str]
    private: Set[str]

    @cached_property
    def names(self) -> dict[str, str]:
        return {canonical(name): name for name in self.given}

    @cached_property
    def values(self) -> dict[str, str]:
        return {key: self.given[name] for key, name in self.names.items()}

    def is_secret(self, key: str) -> bool:
        name, value = self.names[key], self.values[key]
        if name in self.declared or any(passwords_in_urls(value)):
            return True
        if BOOLEAN.fullmatch(value):
            return False
        return bool(
            any(SECRET.search(words) or SECRET_URL.search(words) for words in self._words[key])
            or (SECRET_NAME.search(name) and not PLAIN_VALUE.fullmatch(value))
            or (name in self.private and RANDOM_VALUE.fullmatch(value))
        )

    def is_url(self, key: str) -> bool:
        return bool(URL.match(self.values[key]))

    def subjects(self, key: str) -> set[str]:
        return set(map(_subject, self._words.get(key, ())))

    def account(self, key: str, subjects: Set[str]) -> set[str]:
        """Return the places and users of a secret, which this revision need not have."""
        return {
            self._identity(other)
            for other, spellings in self._words.items()
            if (other == key and self.is_url(key))
            or any(_is_account_of(subjects, words) for words in spellings)
        }

    @cached_property
    def _words(self) -> dict[str, list[str]]:
        """Each value's own name, and the names of the properties that are a placeholder for it."""
        words = {key: [_words_of(name)] for key, name in self.names.items()}
        for key, value in self.values.items():
            if (found := PLACEHOLDER.fullmatch(value)) and canonical(found[1]) in words:
                words[canonical(found[1])].append(words[key][0])
        return words

    def _identity(self, key: str) -> str:
        """Return a value without the password and the options of its URL."""
        value = PLACEHOLDER.sub(
            lambda found: self.values.get(canonical(found[1]), found[0]), self.values[key]
        )
        if not URL.match(value):
            return value
        if value.startswith("http") and SECRET_URL.search(self._words[key][0]):
            return address(value)
        users = "".join(map("".join, USER_IN_URL.findall(value)))
        return f"{users}@{address(value)}/{database_name(value)}"


def _words_of(name: str) -> str:
    words = " ".join(re.findall(r"[A-Z]+\d*(?![a-z])|[A-Z]?[a-z]+\d*|\d+", name)).lower()
    for word, synonyms in SYNONYMS.items():
        words = synonyms.sub(f"{word} ", words)
    return " ".join(words.split())


def _subject(words: str) -> str:
    ending = SECRET.search(words) or USER.search(words) or PLACE.search(words)
    rest = words[: ending.start() if ending else None].split()
    return "".join(dict.fromkeys([word for word in rest if word not in FILLERS] or rest))


def _is_account_of(subjects: Set[str], words: str) -> bool:
    if USER.search(words):
        return _subject(words) in subjects
    return bool(PLACE.search(words)) and _subject(words) in subjects - OWN_SUBJECTS
