"""A pytest plugin that connects testinfra's `host` fixture to the hosts of the inventory.

Unlike a conftest.py, a plugin also reaches users' checks in other folders (docs/journey.md).
"""

import pytest
from testinfra.host import Host

from roles.engine.known_secrets import masked_failure
from session_cluster.shared.cluster.cluster import GROUPS
from session_cluster.verify.target import Target

TARGET = pytest.StashKey[Target]()


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Run a check once for each host that its module's `testinfra_hosts` names; by default all."""
    if "_inventory_host" not in metafunc.fixturenames:
        return
    target = metafunc.config.stash[TARGET]
    names_of = {name: {name, "all", *host.groups} for name, host in target.hosts.items()}
    wanted = getattr(metafunc.module, "testinfra_hosts", ["all"])
    wanted = {wanted} if isinstance(wanted, str) else set(wanted)
    known = {*GROUPS, *target.cluster.without}.union(*names_of.values())
    if unknown := wanted - known:
        pytest.fail(
            f"testinfra_hosts in {metafunc.definition.path} has {', '.join(sorted(unknown))}: "
            f"expected groups or hosts of the inventory ({', '.join(sorted(known))}).",
            pytrace=False,
        )
    chosen = [name for name, names in names_of.items() if names & wanted]
    metafunc.parametrize("_inventory_host", chosen, scope="module")


@pytest.fixture(scope="session")
def target(pytestconfig: pytest.Config) -> Target:
    """Return the cluster, with connections to all hosts."""
    target = pytestconfig.stash[TARGET]
    if errors := target.connect() or target.root_errors():
        pytest.exit(masked_failure("\n".join(errors)), returncode=1)
    return target


@pytest.fixture(scope="module")
def host(target: Target, _inventory_host: str) -> Host:
    """Return testinfra's connection to a host, with the inventory's settings for SSH and sudo."""
    return target.connections[_inventory_host]
