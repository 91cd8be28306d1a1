"""A test visitor that sends the journey (scripted requests) and records the responses."""

import ssl
from http.cookiejar import Cookie, CookieJar, DefaultCookiePolicy
from statistics import median
from time import perf_counter
from urllib.request import Request

import httpx

from session_cluster.commands.check.processes import LOOPBACK
from session_cluster.shared.cluster.journey import StartPageStep
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.visits.clients import LoadBalancerBackend, SiteTransport, trusting
from session_cluster.shared.visits.orders import log_out
from session_cluster.shared.visits.sessions import session_cookies
from session_cluster.shared.visits.visitor import REQUEST_ID, Visitor
from session_cluster.shared.visits.walk import StepFailedError

# The header that makes the probe record a request (probe/Watcher.java). The probe is the Java code
# that `session-cluster check` runs inside the app.
TAG = "X-Probe-Tag"
RESPONSE_SECONDS = 30
# How often to repeat the journey's last step. The check runs two instances of the app, so round
# robin sends two of these requests to each instance.
LAST_STEP_REPEATS = 4
TIMED_REPEATS = 20


class AnyDomainPolicy(DefaultCookiePolicy):
    """Ignores a cookie's domain, because the check may not use the site's real host name.

    proxy.py reports a wrong domain, which is clearer than a failed journey.
    """

    def set_ok_domain(self, cookie: Cookie, request: Request) -> bool:
        return True

    def return_ok_domain(self, cookie: Cookie, request: Request) -> bool:
        return True

    def domain_return_ok(self, domain: str, request: Request) -> bool:
        return True


class Browser(Visitor):
    """A visitor that sends its requests to a local port, regardless of the host name in `url`."""

    def __init__(self, settings: Settings, url: str, port: int) -> None:
        self.settings, self.is_watched = settings, True
        self.responses: list[httpx.Response] = []
        # Skip certificate verification, because the check has just started this nginx itself.
        context = trusting(None)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        client = httpx.Client(
            base_url=url,
            headers={"Origin": url},
            cookies=CookieJar(AnyDomainPolicy(secure_protocols=("http", "https"))),
            transport=SiteTransport(LoadBalancerBackend(LOOPBACK, port), context),
            timeout=RESPONSE_SECONDS,
        )
        super().__init__(client, settings.journey, journey_secrets(settings.journey))
        client.event_hooks = {"request": [self._tag], "response": [self._keep]}

    def _tag(self, request: httpx.Request) -> None:
        if self.is_watched and REQUEST_ID in request.headers:
            request.headers[TAG] = request.headers[REQUEST_ID]

    def _keep(self, response: httpx.Response) -> None:
        if self.is_watched and REQUEST_ID in response.request.headers:
            response.read()
            self.responses.append(response)

    def visit(self) -> None:
        """Run the journey, and repeat its last step; raises StepFailedError."""
        self.arrive()
        last, session = self.journey[-1], session_cookies(self.settings, self.cookies)
        for _ in range(LAST_STEP_REPEATS):
            self.look()
        if isinstance(last, StartPageStep) and session != session_cookies(
            self.settings, self.cookies
        ):
            raise StepFailedError(1, last, "the same session", "a new one", is_retryable=False)

    def visit_and_reject_error_pages(self) -> None:
        """Like `visit`, but also fail if the app returns an error page with status 200."""
        self.visit()
        # `rule_out_error_page` deliberately requests a page that doesn't exist. Don't record that
        # request, so that it causes no findings.
        self.is_watched = False
        self.rule_out_error_page()
        self.is_watched = True

    def leave(self) -> None:
        """Log out, because the app may allow only one session per user."""
        log_out(self)
        self.client.close()

    def milliseconds(self) -> float:
        """Return the median duration of the journey's last step; raises StepFailedError.

        The probe doesn't record these requests, so that recording doesn't add to the duration.
        """
        self.is_watched, seconds = False, []
        for _ in range(TIMED_REPEATS):
            began = perf_counter()
            self.look()
            seconds.append(perf_counter() - began)
        self.is_watched = True
        return round(1000 * median(seconds), 1)
