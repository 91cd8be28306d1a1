"""Runs the three stages of the `check` command, which tests the app on this machine.

The first stage tests one server without nginx. The other two test two servers behind nginx, with
sessions in memory (`sticky`) and in Redis (`clustered`).

Each stage sends the journey (a test visitor's scripted requests) and collects findings.
"""

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path

import click

from roles.agent.health.broken_hooks import REMEDY, loss_of
from roles.app.artifact import read_artifact
from roles.app.dependencies import missing_session_starters
from roles.profile import Profile
from session_cluster.commands.check import proxy, size
from session_cluster.commands.check.attributes import attribute_findings, read_uses
from session_cluster.commands.check.browser import Browser
from session_cluster.commands.check.instance import AppError, LocalApp, two_instances
from session_cluster.commands.check.local_state import LocalState, state_findings
from session_cluster.commands.check.nginx import load_balancer
from session_cluster.commands.check.races import race_findings
from session_cluster.commands.check.redis import LocalRedis
from session_cluster.commands.check.report import FAILED, PASSED, STAGES, Finding, Report
from session_cluster.commands.check.settings import local_cluster
from session_cluster.commands.check.unpacking import unpack_with_probe
from session_cluster.shared.cluster.reported_settings import with_reported
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.visits.sessions import expects_session
from session_cluster.shared.visits.walk import StepFailedError

ALONE = STAGES[0]
# Two test visitors warm up the two servers, so that lazy initialisation is finished. The check then
# observes what the third visitor changes in the app's memory.
VISITORS = 3
# The advice to print for a failed journey. The key is the first stage in which the journey failed.
FIXES = {
    ALONE: "Check the journey and the app's settings: docs/journey.md.",
    Profile.STICKY: "Look for something that depends on the site's URL or the client's address.",
    Profile.CLUSTERED: "Look for data that doesn't get from one server to the other.",
}


def _start_finding(settings: Settings, profile: Profile, error: AppError) -> Finding:
    problem = f"In {profile}, {error}"
    if not profile.in_redis and "org.springframework.session" in problem:
        fix = "For sticky, make the beans that need Spring Session optional: docs/sessions.md."
        is_unused = settings.session_profile.in_redis
        return Finding("start", problem, fix, severity="warning" if is_unused else "error")
    return Finding("start", problem, error.fix)


def _hook_findings(profile: Profile, instance: LocalApp) -> Iterator[Finding]:
    if losses := ". Also, ".join(map(loss_of, instance.broken_hooks())):
        problem = (
            f"In {profile}, {losses}. The app logged: {'; '.join(instance.library_failures())}"
        )
        yield Finding("library", problem, f"{REMEDY}.", severity="warning")


class Stages:
    """Runs the stages, and keeps the results that later stages need for comparison."""

    def __init__(self, settings: Settings, report: Report, redis: LocalRedis, folder: Path) -> None:
        self.settings, self.report, self.redis, self.folder = settings, report, redis, folder
        artifact = read_artifact(settings.jar)
        self.has_spring_session = not missing_session_starters(artifact)
        self.app = unpack_with_probe(artifact, folder)
        self.direct_sockets: dict[str, int] = {}
        self.sticky_ms: float | None = None

    def run(self, profile: Profile) -> None:
        """Start and test the site with a session profile.

        For `sticky`, the one-server stage runs first.
        """
        click.echo(f"Starting two instances in {profile} …", err=True)
        cluster = local_cluster(self.settings, profile, self.redis.port)
        folder = self.folder / profile
        try:
            with ExitStack() as stack:
                servers = two_instances(cluster, self.app.arguments, self.redis.password, folder)
                instances = stack.enter_context(servers)
                reported = instances[0].reported()
                stack.enter_context(load_balancer(cluster, folder, reported))
                local = with_reported(cluster.settings, reported)
                url = f"{local.scheme}://{local.site_host}"
                browsers = [Browser(local, url, local.visitor_port) for _ in range(VISITORS)]
                for browser in browsers:
                    stack.callback(browser.leave)
                if not profile.in_redis:
                    self._visit_without_nginx(instances[0])
                self._behind_nginx(profile, browsers, instances)
                self.report.add(_hook_findings(profile, instances[0]))
        except AppError as error:
            self.report.add([_start_finding(self.settings, profile, error)])

    @contextmanager
    def _journey(self, stage: str, instances: Sequence[LocalApp]) -> Iterator[None]:
        """Record the stage as passed, or as failed if the block raises StepFailedError."""
        for instance in instances:
            instance.ignore_errors_so_far()
        try:
            yield
            self.report.stages[stage] = PASSED
        except StepFailedError as error:
            self.report.stages[stage] = FAILED
            logged = {instance.error() for instance in instances} - {""}
            log = f" The app logged {min(logged)}" if logged else ""
            details = "".join(f"\n    {line}" for line in error.details)
            first = next(name for name in STAGES if self.report.stages[name] == FAILED)
            finding = Finding("journey", f"{stage}: {error}.{log}{details}", FIXES[first])
            # A failure in the one-server stage is only a warning. That stage requests localhost
            # without nginx, and the app may work only under the site's host name.
            self.report.add([replace(finding, severity="warning") if stage == ALONE else finding])

    def _visit_without_nginx(self, instance: LocalApp) -> None:
        """Run the journey against one server at localhost, without nginx."""
        url = f"http://localhost:{self.settings.app_port}"
        browser = Browser(with_reported(self.settings, instance.reported()), url, instance.port)
        with ExitStack() as stack, self._journey(ALONE, [instance]):
            stack.callback(browser.leave)
            browser.visit()
            self.direct_sockets = proxy.socket_endpoints(browser, instance)

    def _behind_nginx(
        self, profile: Profile, browsers: Sequence[Browser], instances: Sequence[LocalApp]
    ) -> None:
        # Session attributes and server-local state are normally inspected in `clustered`. An app
        # without Spring Session can't run in that profile, so inspect the app in `sticky` instead.
        inspects_state = profile.in_redis or not self.has_spring_session
        states = [LocalState(instance) for instance in instances] if inspects_state else []
        add, (*first, last) = self.report.add, browsers
        with self._journey(profile, instances):
            for browser in first:
                browser.visit_and_reject_error_pages()
                browser.leave()
            # Record the app's Java fields before the last visit. If that visit changes a field, the
            # app keeps state in one JVM that the other server can't see.
            for state in states:
                state.note_fields()
            last.visit()
            add(proxy.socket_findings(last, instances[0], self.direct_sockets))
            if not profile.in_redis:
                self.sticky_ms = last.milliseconds()
            else:
                self._in_redis(last, instances)
        for response in first[0].responses:
            add(proxy.response_findings(response))
        if inspects_state:
            found = attribute_findings(read_uses(instances))
            # A site without Redis works with such attributes, because its old JVMs can drain.
            matters = profile.in_redis or self.settings.session_profile.in_redis
            add(found if matters else (replace(each, severity="warning") for each in found))
            add(state_findings(states))

    def _in_redis(self, browser: Browser, instances: Sequence[LocalApp]) -> None:
        if sizes := size.stored_sizes(browser, self.redis):
            self.report.session = size.measure(browser, self.redis, self.sticky_ms)
            self.report.add(size.size_findings(sizes, self.report.session))
            self.report.add(race_findings(browser, instances))
        elif expects_session(self.settings, browser.cookies):
            fix = "Check that the journey creates a session, and that Spring Session is enabled."
            self.report.add([Finding("redis", "The visitor has no session in Redis.", fix)])
