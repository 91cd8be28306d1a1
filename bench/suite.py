"""The parts of the benchmarks, and their figures."""

from collections.abc import Callable, Mapping

from bench import floors
from bench.against_ansible import ansible_figures
from bench.bad_release import bad_release_figures
from bench.changed_attributes import changed_attribute_figures
from bench.commands import command_figures
from bench.edge import edge_figures
from bench.edge_downloads import slow_download_figures
from bench.figures import Figure
from bench.handover import handover_figures
from bench.in_place import in_place_figures
from bench.library import library_figures
from bench.profiles import profile_figures
from bench.release import release_figures
from bench.site import bare_site
from bench.swap import swap_figures
from lab.phases import Phases


def request_figures(phases: Phases) -> list[Figure]:
    """Measure requests through the load balancer and in both session profiles."""
    with bare_site("session-bench-requests") as site:
        with phases.phase("Deploy"):
            site.deploy()
            # Making the class archives would take a processor from the first rounds.
            floors.wait_for_archives(site)
        return [*edge_figures(site, phases), *profile_figures(site, phases)]


# Each function starts labs, measures and removes them. It raises MeasurementError if a measurement
# fails, and LabError if a lab doesn't start.
PARTS: Mapping[str, Callable[[Phases], list[Figure]]] = {
    "release": release_figures,
    "commands": command_figures,
    "in-place": in_place_figures,
    "handover": handover_figures,
    "into-redis": swap_figures,
    "bad-release": bad_release_figures,
    "requests": request_figures,
    "slow-readers": slow_download_figures,
    "library": library_figures,
    "changed-attributes": changed_attribute_figures,
    "ansible": ansible_figures,
}
