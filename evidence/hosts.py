"""Describe the hosts in a report and their software."""

from concurrent.futures import ThreadPoolExecutor

from session_cluster.verify.target import Target

# Each host has only some of these.
PACKAGES = "nginx 'openjdk-*-jre-headless' redis-server"
LOOK = (
    '. /etc/os-release; printf %s "$PRETTY_NAME"; '
    "dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\\n' "
    f"{PACKAGES} 2>/dev/null | sed -n 's/^installed /, /p' | tr -d '\\n'"
)


def describe(target: Target) -> dict[str, dict[str, str]]:
    """Return the hosts of each group, with their operating system and main packages."""
    cluster = target.cluster
    with ThreadPoolExecutor(len(cluster.members)) as pool:
        said = pool.map(lambda member: target.host(member).run(LOOK).stdout, cluster.members)
        runs = {member.name: text for member, text in zip(cluster.members, said, strict=True)}
    groups = {"lb": cluster.lb, "app": cluster.app, "redis": cluster.redis}
    return {
        group: {member.name: runs[member.name] for member in members}
        for group, members in groups.items()
        if members
    }
