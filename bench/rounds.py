"""Measures one round of each figure, together with its floor."""

from statistics import fmean

from bench import floors
from bench.figures import Round
from bench.releases import additional_releases
from bench.site import Site
from roles.profile import Profile

# The maximum of keep_releases.
MANY_RELEASES = 100


def first_deploy(site: Site, peer: Site, floor_first: bool) -> tuple[Round, Round]:
    """Deploy to bare hosts, and install only the packages on the hosts of `peer`.

    Return a round of seconds and one of peak memory. The second installation may find the packages
    in a cache on the network, so `floor_first` must alternate between rounds.
    """
    before = floors.packages_seconds(peer) if floor_first else None
    deployed, _ = site.deploy()
    floor = floors.packages_seconds(peer) if before is None else before
    memory = Round(deployed.peak_mb, floors.pyinfra_true(site).peak_mb)
    return Round(deployed.seconds, floor), memory


def no_op_deploy(site: Site) -> tuple[Round, Round]:
    """Deploy again without changes; return a round of seconds and one of peak memory."""
    floor, deployed = floors.pyinfra_true(site), site.deploy_again()
    return Round(deployed.seconds, floor.seconds), Round(deployed.peak_mb, floor.peak_mb)


def no_op_deploy_of_many_releases(site: Site) -> Round:
    """Deploy again without changes, with many and with few releases on each server.

    A deploy only reads the running release and the requested one, so both should take equally long.
    """
    few, _ = site.deploy()
    with additional_releases(site, MANY_RELEASES):
        many, _ = site.deploy()
    return Round(many.seconds, few.seconds)


def verification(site: Site) -> Round:
    """Run the verification, and connect to all hosts as its floor."""
    floor = floors.ssh_seconds(site)
    return Round(site.verify().seconds, floor)


def swaps(site: Site) -> tuple[Round, Round]:
    """Swap to sticky and back to clustered.

    Each floor restarts the JVMs in the new profile, because they start more slowly with Redis. The
    floor of clustered is measured before and after, as the machine's load may change meanwhile.
    """
    before = floors.restarts_seconds(site)
    sticky = site.swap(Profile.STICKY).seconds
    floor_of_sticky = floors.restarts_seconds(site)
    clustered = site.swap(Profile.CLUSTERED).seconds
    after = floors.restarts_seconds(site)
    return Round(sticky, floor_of_sticky), Round(clustered, fmean((before, after)))
