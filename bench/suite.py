"""The parts of the benchmarks, and their figures."""

from collections.abc import Callable, Mapping

from bench.against_ansible import ansible_figures
from bench.bad_release import bad_release_figures
from bench.changed_attributes import changed_attribute_figures
from bench.commands import command_figures
from bench.figures import Figure
from bench.handover import handover_figures
from bench.in_place import in_place_figures
from bench.library import library_figures
from bench.release import release_figures
from bench.swap import swap_figures
from lab.phases import Phases

# Each function starts labs, measures and removes them. It raises MeasurementError if a measurement
# fails, and LabError if a lab doesn't start.
PARTS: Mapping[str, Callable[[Phases], list[Figure]]] = {
    "release": release_figures,
    "commands": command_figures,
    "in-place": in_place_figures,
    "handover": handover_figures,
    "into-redis": swap_figures,
    "bad-release": bad_release_figures,
    "library": library_figures,
    "changed-attributes": changed_attribute_figures,
    "ansible": ansible_figures,
}
