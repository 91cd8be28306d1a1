"""Logs in to the hosts of a new site, and finds the addresses at which they reach each other."""

import os
from collections import Counter
from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from roles.agent.facts import facts_in
from roles.engine.errors import RefusedError
from roles.engine.facts import number, read_facts
from roles.engine.inventory_file import read_inventory
from roles.engine.scripts import script_text
from roles.engine.ssh.login import SshLogin
from roles.engine.ssh.prompts import ssh_folder
from roles.system.addresses import candidates
from roles.system.facts import SystemFacts
from session_cluster.verify.target import connect_all, write_logins


@dataclass(frozen=True)
class LoginFacts(SystemFacts):
    """A host's addresses, and its port for SSH, which is the most likely one to be open."""

    ssh_port: int = number(22)


def choose_addresses(found: Mapping[str, SystemFacts], blocked: Collection[str]) -> dict[str, str]:
    """Return each host's best address that no other one has too, and that the others reach."""
    options = {name: candidates(facts) for name, facts in found.items()}
    owners = Counter(address for addresses in options.values() for address in addresses)
    return {
        name: min(addresses, key=lambda address: (owners[address] > 1, address in blocked))
        for name, addresses in options.items()
        if addresses
    }


def find_addresses(inventory: Path) -> dict[str, str]:
    """Return the hosts' addresses by name; raises RefusedError if a login fails."""
    with ssh_folder() as folder:
        logins = write_logins(read_inventory(str(inventory)), Path(folder), os.environ)
        try:
            if errors := connect_all(logins):
                raise RefusedError("\n".join(errors))
            script = script_text("addresses", {})
            found = {
                name: read_facts(LoginFacts, facts_in(login.output(script)))
                for name, login in logins.items()
            }
            return choose_addresses(found, _blocked(logins, found))
        finally:
            for login in logins.values():
                login.hang_up()


def _blocked(logins: Mapping[str, SshLogin], found: Mapping[str, LoginFacts]) -> set[str]:
    """Return the addresses that one of the hosts can't connect to."""
    endpoints = [
        f"{each}/{facts.ssh_port}" for facts in found.values() for each in candidates(facts)
    ]
    script = script_text("connections", {"endpoints": " ".join(endpoints)})
    with ThreadPoolExecutor(len(logins)) as pool:
        outputs = pool.map(lambda login: facts_in(login.output(script)), logins.values())
        return {each.partition("/")[0] for output in outputs for each in output.get("blocked", ())}
