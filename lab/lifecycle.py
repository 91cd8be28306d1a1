"""Start and remove a lab."""

import contextlib
import shutil

from docker.errors import APIError, NotFound

from lab.cloud import apply_cloud
from lab.engine import engine
from lab.hosts import ensure_hosts, remove_hosts
from lab.image import PYTHON, ensure_image, ensure_image_upon
from lab.keys import make_key, write_known_hosts
from lab.light import ensure_light_image, light_jar, write_light_jar
from lab.network import add_visitor_addresses, ensure_network
from lab.packages import ensure_common_image, ensure_image_of_group
from lab.topology import Cloud, LabHost, Topology
from lab.ubuntu import ensure_ubuntu_image


def _image(topology: Topology, host: LabHost) -> str:
    suite = topology.suite_of(host)
    image = ensure_image(suite)
    is_light = topology.light and host.group == "app"
    if not topology.is_bare(host):
        image = ensure_image_of_group(image, suite, host.group)
    elif is_light:
        # Installing them on fifty hosts at once would take minutes.
        image = ensure_common_image(image, suite)
    if topology.python:
        image = ensure_image_upon(image, f"{suite}-python", PYTHON)
    if topology.like_ubuntu:
        image = ensure_ubuntu_image(image)
    return ensure_light_image(image, suite) if is_light else image


def bring_up(topology: Topology) -> int:
    """Start the missing parts of a lab, and return the number of its hosts. Raises LabError."""
    images = {host.name: _image(topology, host) for host in topology.hosts}
    network = ensure_network(topology.name)
    network.reload()
    make_key(topology)
    if topology.light:
        write_light_jar(light_jar(topology))
    hosts = ensure_hosts(topology, network, images)
    add_visitor_addresses(network, next(iter(images.values())))
    write_known_hosts(topology, hosts, network)
    apply_cloud(topology, topology.cloud)
    return len(hosts)


def _remove_network(name: str) -> None:
    try:
        engine().networks.get(name).remove()
    except APIError:
        # Docker can miscount an empty network's hosts until it restarts (moby/moby#42119). The
        # next lab with this name uses that network.
        if engine().networks.get(name).containers:
            raise


def bring_down(topology: Topology) -> int:
    """Remove all that `bring_up` created except the images, and return the number of hosts removed.

    Raises LabError.
    """
    removed = remove_hosts(topology.name)
    with contextlib.suppress(NotFound):
        apply_cloud(topology, Cloud())
        _remove_network(topology.name)
    shutil.rmtree(topology.state, ignore_errors=True)
    return len(removed)
