"""Compares the kit's deploys with an Ansible playbook that produces the same hosts.

The playbook has some advantages: it copies finished files, Python is already installed, and its
connections stay open between runs. It also has no lock, preflight checks, test visitors or
rollback. The kit's advantage is that it builds the class archive after the first deploy has ended.
"""

from collections.abc import Callable, Mapping, Sequence

from bench.figures import Aim, Figure, Round
from bench.floors import wait_for_archives
from bench.measure import Measured
from bench.playbook import Model, playbook, read_model
from bench.repeating import repeat
from bench.site import Site, fresh_hosts, removed_afterwards
from lab.phases import Phases
from lab.topology import ALL, SUITES, Topology
from roles.profile import Profile

FOUR = Topology(
    "session-bench-ansible", SUITES[0], {"lb": 1, "app": 2, "redis": 1}, python=True, bare=ALL
)
NO_OPS = 3
ANSIBLE = "ansible-core, tuned"
# Like the playbook, which has no second slot.
IN_PLACE = "--data=restarts=in_place"

Models = dict[Profile, Model]
Swap = Callable[[Profile], Measured]


def ansible_figures(phases: Phases) -> list[Figure]:
    models = Models()
    with removed_afterwards(FOUR.name):
        with fresh_hosts(FOUR) as site:
            with phases.phase("First deploy by the kit"):
                deploys = [site.deploy()[0].seconds]
                wait_for_archives(site)
            swaps = _swaps(phases, site, models)
            no_ops = _no_ops(phases, site, models)
        for tool, deploy in (
            ("Ansible", _by_ansible),
            ("Ansible", _by_ansible),
            ("the kit", _by_kit),
        ):
            with phases.phase(f"First deploy by {tool}"), fresh_hosts(FOUR) as site:
                deploys.append(deploy(site, models))
    measured = {
        "First deploy": (_rounds(deploys), 0.8),
        "No-op deploy": (no_ops, 0.08),
        **{f"Swap to {profile}": (_rounds(swaps[profile]), 0.6) for profile in swaps},
    }
    return [
        Figure(name, "s", ANSIBLE, rounds, Aim(limit)) for name, (rounds, limit) in measured.items()
    ]


def _rounds(seconds: Sequence[float]) -> list[Round]:
    """Pair the measurements, which were taken in the order kit, Ansible, Ansible, kit.

    This order cancels out a machine that slows down over time.
    """
    kit, ansible, ansible_again, kit_again = seconds
    return [Round(kit, ansible), Round(kit_again, ansible_again)]


def _by_kit(site: Site, models: Models) -> float:
    return site.deploy()[0].seconds


def _by_ansible(site: Site, models: Models) -> float:
    with playbook(site, models) as ansible:
        seconds = ansible.play(Profile.CLUSTERED).seconds
    # Equal files don't prove that the site works. The health check needs the kit's own records.
    site.run("verify", "-k", "not test_host_is_healthy")
    return seconds


def _swaps(phases: Phases, site: Site, models: Models) -> Mapping[Profile, Sequence[float]]:
    """Measure swaps to sticky and back; the kit's swaps provide the models for Ansible."""
    seconds: dict[Profile, list[float]] = {Profile.STICKY: [], Profile.CLUSTERED: []}

    def swap_there_and_back(tool: str, swap: Swap) -> None:
        with phases.phase(f"Swap to sticky and back by {tool}"):
            for profile, measurements in seconds.items():
                measurements.append(swap(profile).seconds)

    def swap_and_read(profile: Profile) -> Measured:
        measured = site.swap(profile, IN_PLACE)
        models[profile] = read_model(site)
        return measured

    swap_there_and_back("the kit", swap_and_read)
    with playbook(site, models) as ansible:
        swap_there_and_back("Ansible", ansible.play)
        swap_there_and_back("Ansible", ansible.play)
    # Each swap writes new slot records, so the no-op deploys need the last ones.
    swap_there_and_back("the kit", swap_and_read)
    return seconds


def _no_ops(phases: Phases, site: Site, models: Models) -> list[Round]:
    with playbook(site, models) as ansible:
        return repeat(
            phases,
            "Deploy again by the kit and by Ansible",
            NO_OPS,
            lambda: Round(
                site.deploy_again().seconds, ansible.play_again(Profile.CLUSTERED).seconds
            ),
        )
