"""Runs bench/ansible/site.yml, which reproduces hosts that the kit has deployed."""

import json
import os
import re
from base64 import b64decode
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from shlex import join
from tempfile import TemporaryDirectory

from bench.end_state import EndState, differences, read_end_states
from bench.floors import as_root, readiness_url
from bench.measure import Measured, MeasurementError, measure, measure_together
from bench.playbook_hosts import (
    Variables,
    common_variables,
    host_variables,
    inventory,
    placed_paths,
)
from bench.site import Site
from lab.topology import PROJECT
from roles.profile import Profile

ANSIBLE = PROJECT / "bench" / "ansible"
PROGRAM = PROJECT / ".venv-ansible" / "bin" / "ansible-playbook"


@dataclass(frozen=True)
class Model:
    """The state of each host after the kit's deploy, and the contents of the files it placed."""

    states: Mapping[str, EndState]
    texts: Mapping[str, Mapping[str, bytes]]


def read_model(site: Site) -> Model:
    """Read the model from hosts that the kit has deployed."""
    cluster = site.target.cluster
    scripts = [
        f"for file in {join(placed_paths(cluster, member))}; do "
        '[ ! -f "$file" ] || echo "$file $(base64 -w0 "$file")"; done'
        for member in cluster.members
    ]
    reading = [as_root(site, *each) for each in zip(cluster.members, scripts, strict=True)]
    texts = {
        member.name: {path: b64decode(text) for path, text in re.findall(r"(\S+) (\S*)\n", output)}
        for member, output in zip(cluster.members, measure_together(reading).outputs, strict=True)
    }
    return Model(read_end_states(site), texts)


@dataclass(frozen=True)
class Playbook:
    """The playbook for a site's hosts; `folder` contains an inventory for each profile."""

    site: Site
    models: Mapping[Profile, Model]
    folder: Path

    def play(self, profile: Profile) -> Measured:
        """Run the playbook; raises MeasurementError if the hosts differ from the kit's."""
        measured = self._run(profile)
        different = differences(self.models[profile].states, read_end_states(self.site))
        if different:
            lines = "\n".join(different)
            raise MeasurementError(f"The playbook's hosts differ from the kit's:\n{lines}")
        return measured

    def play_again(self, profile: Profile) -> Measured:
        """Run the playbook again; raises MeasurementError if that changes something."""
        measured = self._run(profile)
        if re.search(r"changed=[1-9]", measured.output):
            raise MeasurementError(
                f"The second run of the playbook made changes:\n{measured.output}"
            )
        return measured

    def _run(self, profile: Profile) -> Measured:
        # Ansible keeps its connections open between runs, which is an advantage for it.
        settings = {
            "ANSIBLE_CONFIG": str(ANSIBLE / "ansible.cfg"),
            "ANSIBLE_HOME": str(self.folder),
        }
        command = [str(PROGRAM), "-i", str(self._inventory(profile)), str(ANSIBLE / "site.yml")]
        return measure(command, {**os.environ, **settings})

    def _inventory(self, profile: Profile) -> Path:
        return self.folder / f"{profile}.json"

    def write(self) -> None:
        """Write the inventories and the files that they refer to."""
        for profile, model in self.models.items():
            hosts = {name: self._host(name, profile, model) for name in model.states}
            cluster, link = self.site.target.cluster, self.site.target.paths.current
            release = Path(model.states[cluster.app[0].name].entries[link].content).name
            common = common_variables(cluster, release, PROJECT / cluster.settings.app_jar)
            text = json.dumps(inventory(cluster, common, hosts), indent=2)
            self._inventory(profile).write_text(text, encoding="utf-8")

    def _host(self, name: str, profile: Profile, model: Model) -> Variables:
        cluster, login = self.site.target.cluster, self.site.target.logins[name]
        member, sources = cluster.member(name), self.folder / profile / name
        for path, text in model.texts[name].items():
            file = Path(f"{sources}{path}")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(text)
        return {
            "ansible_host": login.route.name,
            "ansible_ssh_common_args": f"-F {login.config}",
            "readiness": readiness_url(self.site, member),
            **host_variables(cluster, member, model.states[name], profile, sources),
        }


@contextmanager
def playbook(site: Site, models: Mapping[Profile, Model]) -> Iterator[Playbook]:
    """Return the playbook for a site whose hosts have the same addresses as the models' hosts."""
    # The files contain passwords, so only this user may read the folder. The path must be short
    # because ssh creates sockets there.
    with TemporaryDirectory(prefix="playbook-") as folder:
        prepared = Playbook(site, models, Path(folder))
        prepared.write()
        yield prepared
