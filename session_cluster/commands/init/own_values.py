"""Carries the app's own values into a new site's settings, where the kit's would override them."""

from dataclasses import replace

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import keeps_own_sessions
from roles.app.own_values import can_be_copied, own_settings
from roles.app.spring import canonical, configured_names
from session_cluster.commands.init.files import NewSite
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.comparison.overrides import overrides_of


def with_own_values(site: NewSite, artifact: Artifact, draft: Cluster) -> NewSite:
    """Return the site with these values; `draft` is its cluster without them."""
    uses_spring_session = draft.settings.session_profile.in_redis or keeps_own_sessions(artifact)
    own = own_settings(Configuration(artifact, draft.settings, {}), uses_spring_session)
    kept = {
        name: value
        for name, value in own.items()
        if name not in site.more and value != getattr(draft.settings, name)
    }
    settings = draft.settings.model_copy(update=kept)
    given = configured_names([site.spring_properties])
    copied = {
        each.name: each.own
        for each in overrides_of(replace(draft, settings=settings), artifact, {})
        if can_be_copied(each) and canonical(each.name) not in given
    }
    return replace(site, own_values=kept, spring_properties={**site.spring_properties, **copied})
