"""Implements `--diff`, which shows how a command would change the files on each host."""

from base64 import b64decode
from collections.abc import Collection, Mapping

import gevent
from pyinfra import logger
from pyinfra.api.output import format_text
from pyinfra.operations.util.files import generate_color_diff

from roles.app import steps as app
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.installed_files import InstalledFile, compared, plain
from roles.engine.member import Member
from roles.engine.steps.held_locks import render_audit_logrotate
from roles.lb import steps as lb
from roles.lb.paths import LbPaths
from roles.redis import desired as redis_step
from session_cluster.features.baseline import steps as baseline
from session_cluster.features.firewall import rules as firewall
from session_cluster.features.virtual_ip import steps as virtual_ip
from session_cluster.shared.comparison.reading import plain_variables
from session_cluster.shared.run.run import Run

READING_TIMEOUT = 30
# `_read` returns file contents by path, plus one special entry under this key. The entry is a
# preview of nginx.conf with the planned worker limits, generated on the host by files.sh.
NGINX_CONF_PREVIEW = "sized"
FILES_SCRIPT = Script(
    "session_cluster/commands/deploy/scripts/files.sh", inputs="paths connections open_files"
)


def show_differences(run: Run, routing: lb.Routing) -> None:
    """Show every host's differences, with masked secrets; without `--diff` do nothing.

    Raises RefusedError if a host's files can't be read.
    """
    if not run.inventory.state.config.DIFF:
        return
    jobs = {
        member: gevent.spawn(_differences, run, member, routing) for member in run.cluster.members
    }
    for member, job in jobs.items():
        for title, lines in job.get():
            run.host(member).log(title, logger.info)
            for line in lines:
                logger.info("  %s", line)
            logger.info("")


def _differences(run: Run, member: Member, routing: lb.Routing) -> list[tuple[str, list[str]]]:
    """Return a title and coloured lines for each file that changes."""
    files = _installed_files(run, member, routing)
    found = _read(run, member, [file.path for file in files])
    if NGINX_CONF_PREVIEW in found:
        files.append(InstalledFile(LbPaths.nginx_conf, found[NGINX_CONF_PREVIEW], plain))
    differences = []
    for file in files:
        before = found.get(file.path)
        if before == file.text:
            continue
        lines = compared(file.mask(before or ""), file.mask(file.text))
        what = "create" if before is None else "modify"
        title = f"Will {what} {format_text(file.path, bold=True)}"
        differences.append((title, list(generate_color_diff(*lines))))
    return differences


def _installed_files(run: Run, member: Member, routing: lb.Routing) -> list[InstalledFile]:
    files = [InstalledFile(run.paths.rotation_file, render_audit_logrotate(run.paths), plain)]
    if member in run.cluster.lb:
        files += lb.installed_files(run, member, routing)
    # Only `deploy` renders the remaining files. A rollback restores copies that the host has kept.
    if not run.command.installs_jar:
        return files
    if member in run.cluster.app:
        files += app.installed_files(
            run, member, run.decision.revision_files(member), plain_variables(run)
        )
    if run.cluster.redis_group.deploys(member):
        files += redis_step.installed_files(run.redis, member)
    files += baseline.installed_files(run)
    return files + virtual_ip.installed_files(run, member) + firewall.installed_files(run, member)


def _read(run: Run, member: Member, paths: Collection[str]) -> Mapping[str, str]:
    sizes = dict.fromkeys(("connections", "open_files"), "")
    if member in run.cluster.lb:
        sizes = lb.worker_limit_variables(run, member)
    variables = {"paths": "\n".join([*paths, LbPaths.nginx_conf]), **sizes}
    result = run.ask(member, FILES_SCRIPT, variables, READING_TIMEOUT)
    if not result.succeeded:
        raise RefusedError(
            f"{member.name}: can't read the files for --diff ({' / '.join(result.lines[-1:])}). "
            "Nothing was changed. See `session-cluster status`, or run without --diff."
        )
    read = (line.partition(" ") for line in result.lines)
    return {path: b64decode(content).decode(errors="replace") for path, _, content in read}
