"""Prepares the load balancers for a rollout.

The steps install the static files, and test the operator's custom nginx file (the setting
nginx_site).
"""

from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State

from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.lb import static_files
from roles.lb import steps as lb
from roles.lb.backends import Backend
from session_cluster.rollout.load_balancers import Router
from session_cluster.shared.run.run import Run


def _try(state: State, host: Host, role: lb.LbRun, member: Member, routing: lb.Routing) -> bool:
    result = lb.try_files(role, member, routing)
    if result.succeeded:
        return True
    advice = "The running site is unchanged. Correct the file, and run the same command again."
    return refuse(state, host, "\n".join(["nginx rejects nginx_site:", *result.lines, advice]))


@step("Have nginx test nginx_site")
def try_own_site(run: Run, member: Member) -> Commands:
    """Have nginx validate the nginx_site file, if the file has changed.

    This step runs early, so that an invalid file stops the deploy before the database is migrated
    or an app is restarted.
    """
    if not run.settings.nginx_site:
        return
    # A placeholder backend is enough, as the operator's file doesn't depend on the real backends.
    address = f"{run.cluster.app[0].url_address}:{run.settings.app_port}"
    backends = [Backend("0", address, run.decision.profile)]
    router = Router(run)
    app, static = router.proxied_app(is_final=True), run.decision.static
    routing = lb.Routing(run.cluster.lb, backends, app, static=static, tls_files=router.tls_files)
    if lb.has_new_own_site(run, member, routing):
        yield FunctionCommand(_try, (run, member, routing), {})


def prepare(run: Run, member: Member) -> None:
    """Prepare a load balancer, without changing what it serves."""
    try_own_site(run, member)
    if version := run.decision.static:
        kept = set(Router(run).static_by_revision().values())
        static_files.install(run, member, run.cluster.lb, version, run.decision.static_folder, kept)
