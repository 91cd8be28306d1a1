"""Finds the app's properties that the kit overrides with a different value."""

from collections.abc import Mapping

from roles.app.artifact import Artifact
from roles.app.environment import app_environment
from roles.app.own_values import Override, overrides
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.peers import app_peers


def overrides_of(
    cluster: Cluster, artifact: Artifact, secrets: Mapping[str, str]
) -> list[Override]:
    environment = example_environment(cluster, artifact, secrets)
    return list(overrides(artifact, cluster.settings, environment))


def example_environment(
    cluster: Cluster, artifact: Artifact, secrets: Mapping[str, str]
) -> dict[str, str]:
    """Return the first app server's environment, without contacting a host."""
    # Use a placeholder, because the real Redis password may not have been generated yet.
    peers = app_peers(cluster, redis_password="unknown")
    return app_environment(cluster.settings, cluster.every_app[0], peers, artifact, secrets)
