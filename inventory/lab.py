"""The current hosts of the lab, the local test cluster. LAB_NAME selects the lab."""

from lab.inventory import lab_groups
from lab.topology import read_topology

_groups = lab_groups(read_topology())

lb = _groups["lb"]
app = _groups["app"]
redis = _groups["redis"]
