"""Finds the rollbacks that would drop the app's tables."""

from collections.abc import Iterator

from roles.app.schema_drops import certain_drop
from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.harms import Harm
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_apps import restored_app
from session_cluster.shared.run.running_drops import JPA_DROP, drops_at_stop


def schema_harms(run: Run) -> Iterator[Harm]:
    """The IDs are those of a deploy, so one ID in the inventory serves both commands."""
    jar, configuration = restored_app(run)
    release = run.decision.release
    if jar.unread:
        yield _unread(release, jar.unread)
        return
    if drop := certain_drop(configuration):
        yield Harm(
            f"The rollback would restore {release} with {drop.name}={drop.value}, which drops the "
            f'app\'s tables when it starts. Deploy that JAR with "{drop.name}": "update" instead '
            "(--data app_jar=…), or choose another revision with --data release=NAME.",
            JPA_DROP,
        )
        return
    for app, setting in drops_at_stop(run, configuration):
        if not setting:
            yield _unread(app.slot.release, app.jar.unread)
            continue
        yield Harm(
            f"The running release {app.slot.release} on {app.server.name} has {setting}, so it "
            "drops the tables when this rollback stops it. To keep the data, copy the database "
            "under another name, and deploy the earlier JAR with the copy's URL as "
            "spring.datasource.url.",
            difference_id("schema at stop"),
        )


def _unread(release: str, reason: str) -> Harm:
    return Harm(
        f"The release {release} can't be read ({reason}), so the kit doesn't know whether it drops "
        "its tables, as with ddl-auto=create-drop. Run the command again.",
        difference_id("unread release"),
    )
