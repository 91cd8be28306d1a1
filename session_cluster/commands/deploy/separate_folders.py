"""Finds the folders whose files a deploy would hide, because each app server has its own."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from roles.engine.declared_script import Script
from roles.engine.facts import lines_after
from roles.engine.member import Member
from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.harms import Harm
from session_cluster.shared.run.run import Run

# The types of file systems that several hosts can mount at once.
SHARED = re.compile(
    r"nfs4?|cifs|smb3|ceph|glusterfs|lustre|beegfs|gfs2|ocfs2|virtiofs|9p"
    r"|fuse\.(glusterfs|ceph-fuse|sshfs|s3fs|gcsfuse|juicefs|rclone|seaweedfs|mfs)"
)
# No visitor gets a page from these folders.
LOGS = re.compile(r"/var/log/.*|.*/logs?")
ASKING_SECONDS = 30
ADVICE = (
    "Mount shared storage, such as NFS, there on every app server, or keep the files in the "
    "database or an object store: docs/apps.md."
)
FOLDER_STORAGE_SCRIPT = Script(
    "session_cluster/commands/deploy/scripts/folder_storage.sh", inputs="folders"
)


class Storage(NamedTuple):
    """A folder on one server. `kind` is the type of its file system, or "" if that is unknown."""

    has_files: bool = True
    kind: str = ""
    source: str = ""


def is_shared(storages: Mapping[Member, Storage]) -> bool:
    """Return whether all servers mount a folder, except perhaps the one that exports it."""
    local = [server for server, each in storages.items() if not SHARED.fullmatch(each.kind)]
    if len(local) != 1:
        return not local
    exporters = {each.source.partition(":/")[0] for s, each in storages.items() if s != local[0]}
    return bool(exporters) and exporters <= {local[0].name, local[0].url_address}


def separate_folder_harms(run: Run) -> Iterator[Harm]:
    """Yield a harm for each folder that this deploy splits further than it already is."""
    is_sticky = run.settings.session_profile.pins_visitors
    for folder, has_files in _newly_separate(run).items():
        # The files are hidden with either routing, so a swap needs no further ID. The last words
        # keep the ID that inventories already have.
        identity = difference_id("folder", folder, "round robin")
        if not is_sticky:
            yield Harm(
                f"Each app server has its own {folder}. With round robin (session_profile "
                f"{run.settings.session_profile}), a file that a visitor uploads to one server is "
                f"missing in the next request. {ADVICE}",
                identity,
            )
        elif has_files:
            yield Harm(
                f"Each app server has its own {folder}, so the visitors of one server would miss "
                f"the files that another has there. {ADVICE}",
                identity,
            )


def separate_folder_warnings(run: Run) -> Iterator[str]:
    """With `sticky`, only the operator knows whether visitors will need each other's files."""
    empty = [folder for folder, has_files in _newly_separate(run).items() if not has_files]
    if empty and run.settings.session_profile.pins_visitors:
        yield (
            f"Each app server has its own {', '.join(empty)}, so only the visitors of one server "
            f"will see an upload. {ADVICE}"
        )


def _newly_separate(run: Run) -> dict[str, bool]:
    """Map the folders that are affected and not shared to whether they have files."""
    if len(run.cluster.every_app) < 2:
        return {}
    folders = [each for each in _folders(run) if not _runs_that_way(run, each)]
    found = {server: _storages(run, server, folders) for server in run.cluster.app if folders}
    by_folder = {each: {server: found[server][each] for server in found} for each in folders}
    return {
        folder: any(each.has_files for each in storages.values())
        for folder, storages in by_folder.items()
        if not is_shared(storages)
    }


def _folders(run: Run) -> list[str]:
    all_facts = [run.facts(server) for server in run.cluster.app]
    # An adoption leaves the folders of a hand-made site as separate as they were.
    adopted = [
        folder
        for folder in run.settings.adopt_folders
        if any(folder in facts.running_folders for facts in all_facts)
    ]
    state = [run.paths.app_state] if any(facts.state_file for facts in all_facts) else []
    folders = dict.fromkeys([*run.settings.app_folders, *adopted, *state])
    return [each for each in folders if not LOGS.fullmatch(each)]


def _runs_that_way(run: Run, folder: str) -> bool:
    """Return whether every server already has the folder, with routing that hides no less."""
    stays_pinned = run.settings.session_profile.pins_visitors

    def has_it(facts: HostFacts) -> bool:
        if not facts.profile:
            # The routing of a hand-made site is unknown, but `sticky` hides the least.
            return facts.has_old_app and stays_pinned
        hides_no_more = stays_pinned or not facts.profile.pins_visitors
        return hides_no_more and folder in (*facts.running_folders, run.paths.app_state)

    return all(has_it(run.facts(server)) for server in run.cluster.app)


def _storages(run: Run, server: Member, folders: Sequence[str]) -> dict[str, Storage]:
    result = run.ask(server, FOLDER_STORAGE_SCRIPT, {"folders": " ".join(folders)}, ASKING_SECONDS)
    found = dict.fromkeys(folders, Storage())
    for line in lines_after("storage ", result.lines):
        folder, content, *mount = line.split()
        found[folder] = Storage(content == "files", *mount[:2])
    return found
