"""The sample sites: what released versions of the kit have left on their hosts. See README.md."""

import json
from dataclasses import dataclass, field
from pathlib import Path

from tests.lab.authority import DIRECTORY

APP, NAME = "shop", "shop.example"
SELF_SIGNED = {"tls": "self_signed", "server_names": [NAME]}
ACME = {"tls": "acme", "server_names": [NAME], "acme_directory": DIRECTORY}
REDIS_TLS = {"redis_tls": True}
# A Lua script that returns each session's key, with a checksum of its fields.
SESSION_SUMS = """
local lines = {}
for _, key in ipairs(redis.call('KEYS', 'spring:session:sessions:*')) do
    local fields = redis.call('HGETALL', key)
    table.sort(fields)
    table.insert(lines, key .. ' ' .. redis.sha1hex(table.concat(fields, ' ')))
end
return lines
"""


@dataclass(frozen=True)
class SampleSite:
    """A `clustered` site to which the kit at `commit` has deployed two releases."""

    name: str
    commit: str
    settings: dict = field(default_factory=dict)
    redis_hosts: int = 1
    # The light app can't use TLS, and version 0.1.0 can't run it.
    has_spring: bool = False
    backup_name: str = ""

    @property
    def folder(self):
        return Path(__file__).parent / "sites" / self.name

    @property
    def backup_key(self):
        return self.folder / "backup.key" if self.backup_name.endswith(".age") else None

    @property
    def observed(self):
        """What the running site has shown, without the help of any version of the kit."""
        return json.loads((self.folder / "observed.json").read_text())

    def __str__(self):
        return self.name


SITES = [
    SampleSite("format-1", "16bd434", has_spring=True),
    SampleSite("format-1-tls", "7b47fce", SELF_SIGNED | REDIS_TLS, 1, True, "backup.tar.age"),
    SampleSite("format-2", "ed41728", SELF_SIGNED, 3),
    SampleSite("format-3", "264c74bc", SELF_SIGNED, 3, backup_name="backup.tar"),
    SampleSite("format-4", "c077cf9f", SELF_SIGNED, 3),
    SampleSite("format-4-0.7.0", "0d7eebce", ACME | REDIS_TLS, 3, True, "backup.tar.age"),
    SampleSite("format-4-0.8.0", "c37b845e", SELF_SIGNED | REDIS_TLS, 3, True, "backup.tar"),
]
