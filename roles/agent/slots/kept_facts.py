"""The facts about the revisions and releases that an app server has kept."""

from collections.abc import Iterator
from os.path import basename

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.environment import comment_in, profile_in, session_store_in, uses_own_redis
from roles.agent.slots.layout import Layout
from roles.agent.slots.outdated import missing_java, other_access
from roles.agent.slots.releases import is_whole, jar_sums
from roles.agent.slots.revisions import healthy_revision, read_list, visible_names

# Names and values. None and False aren't printed.
Facts = Iterator[tuple[str, object]]


def revision_facts(files: Files, layout: Layout) -> Facts:
    yield "healthy", files.line(f"{layout.healthy}/fingerprint")
    yield "revision", healthy_revision(files, layout)
    # In version 0.1.0, it is a folder.
    previous = f"{layout.state}/previous"
    yield "previous", None if files.names(previous) else files.line(previous)
    if moved := files.status(f"{layout.state}/moved"):
        yield from (("moved", True), ("moved_at", int(moved.modified)))
        before = files.text(f"{layout.revisions}/{files.line(previous)}/migrations")
        yield "has_migrated", before != files.text(f"{layout.healthy}/migrations")
    for list_name in ("history", "rolled-back"):
        yield from ((list_name, name) for name in read_list(files, layout, list_name))
    yield from (
        ("location", each) for each in files.text(f"{layout.healthy}/locations").splitlines()
    )
    running = files.text(f"{layout.healthy}/environment")
    for name in visible_names(files, layout.revisions):
        folder = f"{layout.revisions}/{name}"
        if not (fingerprint := files.line(f"{folder}/fingerprint")):
            continue
        release, environment = files.line(f"{folder}/release"), files.text(f"{folder}/environment")
        profile, actuator = profile_in(environment), comment_in(environment, "Actuator")
        yield "kept", f"{name} {release} {fingerprint} {profile} {actuator}"
        if store := session_store_in(environment):
            yield "session_store_of", f"{name} {store.text()}"
        if uses_own_redis(environment, layout.app_name):
            yield "with_own_redis", name
        if static := comment_in(environment, "Static files"):
            yield "static_of", f"{name} {static}"
        if cookie := files.line(f"{folder}/cookie"):
            yield "cookie_of", f"{name} {cookie}"
        if files.exists(f"{folder}/migrations"):
            yield "with_migrations", name
        if java := missing_java(files, files.text(f"{folder}/unit")):
            yield "missing_java", f"{name} {java}"
        if names := other_access(environment, running):
            yield "other_access", f"{name} {' '.join(names)}"


def release_facts(machine: Machine, layout: Layout, desired: str) -> Facts:
    files, running = machine.files, basename(machine.files.link_target(layout.current))
    names = visible_names(files, layout.releases)
    installed = [name for name in names if files.exists(f"{layout.releases}/{name}/SHA256SUMS")]
    for name in installed:
        yield "installed", name
        if version := files.line(f"{layout.releases}/{name}/version"):
            yield "versions", f"{name} {version}"
        if name in (running, desired) and is_whole(machine, f"{layout.releases}/{name}"):
            yield "whole", name
    if desired not in installed:
        sums = jar_sums(files, layout.current).items()
        yield from (("library", checksum) for path, checksum in sums if path.endswith(".jar"))
