"""Prepares the load balancers for a rollout: installs static files, and tests nginx_site."""

from collections.abc import Sequence

from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State

from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.lb import static_files
from roles.lb import steps as lb
from roles.lb.backends import Backend
from session_cluster.rollout.observing import proxied_app
from session_cluster.run.run import Run


def _static_by_revision(run: Run) -> dict[str, str]:
    servers = map(run.facts, run.cluster.app)
    return {name: version for facts in servers for name, version in facts.static_of.items()}


def static_for(run: Run, revisions: Sequence[str]) -> str:
    """Return the static files for these active revisions; "" if nginx keeps those that it has.

    A new front end may need the new API, so it is served only once all servers are updated.
    """
    decision, lbs = run.decision, [run.facts(each) for each in run.cluster.lb]
    if not (decision.static or any(facts.static for facts in lbs)):
        return ""
    older = [name for name in revisions if name != decision.revision]
    if not older:
        return decision.static
    version = _static_by_revision(run).get(older[0], "")
    if all(version in facts.static_versions for facts in lbs):
        return version
    # nginx_site can't be loaded without any.
    return "" if all(facts.static for facts in lbs) else decision.static


def _try(state: State, host: Host, run: Run, member: Member, routing: lb.Routing) -> bool:
    result = lb.try_files(run, member, routing)
    if result.succeeded:
        return True
    advice = "The running site is unchanged. Correct the file, and run the same command again."
    return refuse(state, host, "\n".join(["nginx rejects nginx_site:", *result.lines, advice]))


@step("Have nginx test nginx_site")
def try_own_site(run: Run, member: Member) -> Commands:
    """Find mistakes before a hook migrates the database, or a server changes."""
    if not run.settings.nginx_site:
        return
    # The operator's file doesn't depend on the real backends.
    address = f"{run.cluster.app[0].url_address}:{run.settings.app_port}"
    backends = [Backend("0", address, run.decision.profile)]
    app = proxied_app(run, is_final=True)
    routing = lb.Routing(run.cluster.lb, backends, app, static=run.decision.static)
    if lb.has_new_own_site(run, member, routing):
        yield FunctionCommand(_try, (run, member, routing), {})


def prepare(run: Run, member: Member) -> None:
    """Prepare a load balancer, without changing what it serves."""
    try_own_site(run, member)
    if version := run.decision.static:
        kept = set(_static_by_revision(run).values())
        static_files.install(run, member, run.cluster.lb, version, run.decision.static_folder, kept)
