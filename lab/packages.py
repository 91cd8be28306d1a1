"""Build images that already have the packages of a role, so that test labs don't install them."""

from lab.image import ensure_image_upon, installing
from roles.app.java import DEFAULT_PACKAGE
from roles.redis.paths import RedisPaths
from session_cluster.cluster import packages

COMMON = (
    *packages.APP_PACKAGES,
    *packages.FIREWALL_PACKAGES,
    *packages.REDIS_CLIENT_PACKAGES,
    packages.TIME_PACKAGES[0],
)
# The packages of each group, and whether they are named after a service that would start at boot.
# As after a deploy's own installation, no service runs before it is configured.
OF_GROUP = {
    "lb": (("nginx", "keepalived"), True),
    "app": ((DEFAULT_PACKAGE,), False),
    "redis": ((RedisPaths.redis_server, RedisPaths.sentinel_service), True),
}


def ensure_common_image(bare: str, suite: str) -> str:
    """Return the tag of the image with the packages that several roles need. Raises LabError."""
    return ensure_image_upon(bare, f"{suite}-common", installing(*COMMON))


def ensure_image_of_group(bare: str, suite: str, group: str) -> str:
    """Return the image's tag, and build it if it is missing. Raises LabError."""
    common = ensure_common_image(bare, suite)
    names, are_services = OF_GROUP[group]
    disabling = f" && systemctl disable --quiet {' '.join(names)}" if are_services else ""
    return ensure_image_upon(common, f"{suite}-{group}", installing(*names) + disabling)
