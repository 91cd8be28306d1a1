"""The test visitor, which sends scripted requests (the journey) through a load balancer."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Never

import httpx

from roles.engine.member import Member
from session_cluster.shared.cluster.journey import may_prove_login
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.visits.clients import AS_TEST, lb_client
from session_cluster.shared.visits.https_only import https_advice, may_be_behind_tls
from session_cluster.shared.visits.orders import log_out
from session_cluster.shared.visits.retrying import error_of
from session_cluster.shared.visits.sessions import expects_session, session_ids
from session_cluster.shared.visits.site import site_url
from session_cluster.shared.visits.visitor import Visitor, cookie_jar
from session_cluster.shared.visits.walk import HttpsRequiredError
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check, fail_check

SECONDS = 10.0

CORRECT_THE_STEP = (
    "If the site works in a browser, correct this step in `journey`, and verify again."
)


@dataclass
class SmokeVisitor:
    """A visitor of a load balancer; a failed step fails the check."""

    target: Target
    lb: Member
    visitor: Visitor
    evidence: Evidence

    def arrive(self) -> None:
        """Send all requests of the journey."""
        self._run_or_fail_check(self.visitor.arrive)

    def look(self) -> None:
        """Repeat the journey's last step."""
        self._run_or_fail_check(self.visitor.look)

    def rule_out_error_page(self) -> None:
        """Detect error pages by comparing the journey's pages with a nonexistent page."""
        self._run_or_fail_check(self.visitor.rule_out_error_page)
        if doubt := self.visitor.walk.doubt:
            self.evidence.saw(self.lb.name, doubt)

    def needs_cookies(self) -> bool:
        """Return whether the journey's last step shows its content only with the cookies."""
        browser, own = self.visitor, self.visitor.client.cookies.jar
        if not (browser.cookies and may_prove_login(browser.journey)):
            return False
        browser.client.cookies = cookie_jar()
        error = error_of(browser.look)
        browser.client.cookies = own
        # Also rule out that the page fails for everybody now.
        self.look()
        return error is not None

    def log_out(self) -> None:
        """End the session, because the app may allow only one session per user."""
        log_out(self.visitor)
        self.visitor.client.cookies.clear()

    @property
    def name(self) -> str:
        """Return the prefix of the request IDs."""
        return self.visitor.name

    @property
    def requests(self) -> list[str]:
        """Return the request IDs, which are in the access log."""
        return self.visitor.requests

    @property
    def proof(self) -> bytes:
        """Return the bytes that the visitor has stored in the session."""
        return self.visitor.walk.proof

    @property
    def expects_session(self) -> bool:
        """Return whether the journey must have created a session."""
        return expects_session(self.target.cluster.settings, self.visitor.cookies)

    def session_ids(self) -> dict[str, str]:
        """Return the session IDs that the cookies may hold, each with its cookie's name."""
        return session_ids(self.target.cluster.settings, self.visitor.cookies)

    def check(self, what: str, *, expected: object, found: object) -> None:
        """Check a result of the visitor's requests."""
        check(self.lb.name, what, expected=expected, found=found, command=self._command())

    def skip_for_https(self) -> Never:
        """Skip the session check, because the app serves this visitor only a redirect to HTTPS."""
        advice = https_advice(self.target.cluster.settings)
        self.evidence.skip_sessions(self.lb.name, f"the test visitor was redirected. {advice}")

    def _run_or_fail_check(self, steps: Callable[[], None]) -> None:
        if not (error := error_of(steps)):
            return
        settings, found = self.target.cluster.settings, error.found
        if isinstance(error, HttpsRequiredError):
            if may_be_behind_tls(settings):
                self.skip_for_https()
            found = f"{found}. {https_advice(settings)}."
        what = f"step {error.number} of the journey, {error.step.request}"
        advice = [] if error.is_retryable else [CORRECT_THE_STEP]
        # curl would lack the cookies and the form of a later step.
        is_plain = error.number == 1 and error.step.method == "GET" and not error.step.login
        fail_check(
            self.lb.name,
            what,
            expected=error.expected,
            found="\n  ".join([found, *error.details, *advice]),
            command=self._command(error.step.path) if is_plain else "",
        )

    def _command(self, path: str = "/") -> str:
        return curl_command(self.target, self.lb, path)


def curl_command(target: Target, lb: Member, path: str = "/") -> str:
    """Return a curl command that sends the same request to a load balancer."""
    settings, address = target.cluster.settings, target.visible_address(lb)
    url = httpx.URL(site_url(settings, address)).join(path)
    resolve = (
        f" --resolve {url.host}:{settings.visitor_port}:{address}" if settings.site_host else ""
    )
    return f"curl -i{resolve} '{url}'"


@contextmanager
def smoke_visitor(
    target: Target, lb: Member, evidence: Evidence, source: str | None = None
) -> Iterator[SmokeVisitor]:
    """Yield a new visitor of a load balancer; `source` is one of this machine's addresses."""
    settings = target.cluster.settings
    secrets = journey_secrets(settings.journey)
    address, certificate = target.visible_address(lb), target.certificate(lb)
    with lb_client(settings, address, source, SECONDS, certificate) as client:
        client.headers.update(AS_TEST)
        browser = Visitor(client, settings.public_journey, secrets)
        visitor = SmokeVisitor(target, lb, browser, evidence)
        try:
            yield visitor
        finally:
            visitor.log_out()
