"""Carries the app's own values into a new site's settings, where the kit's would override them."""

from dataclasses import replace

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.environment import app_environment
from roles.app.own_values import can_be_copied, overrides, own_settings
from roles.app.spring import canonical, configured_names
from session_cluster.cluster.cluster import Cluster
from session_cluster.cluster.peers import app_peers
from session_cluster.init.files import Site


def with_own_values(site: Site, artifact: Artifact, draft: Cluster) -> Site:
    """Return the site with these values; `draft` is its cluster without them."""
    own = own_settings(Configuration(artifact, draft.settings, {}))
    kept = {
        name: value
        for name, value in own.items()
        if name not in site.more and value != getattr(draft.settings, name)
    }
    settings = draft.settings.model_copy(update=kept)
    environment = app_environment(settings, draft.app[0], app_peers(draft), artifact)
    given = configured_names([site.spring_properties])
    copied = {
        each.name: each.own
        for each in overrides(artifact, settings, environment)
        if can_be_copied(each) and canonical(each.name) not in given
    }
    return replace(site, own_values=kept, spring_properties={**site.spring_properties, **copied})
