"""Sends the requests of a rehearsal, which tests a release on copies of live sessions.

curl runs on the app server, and requests the same page once with each copied session.
"""

import json
import re
from base64 import b64encode
from collections.abc import Mapping, Sequence

import httpx

from roles.agent.machine.network import PROBE, TEST_HEADER
from roles.engine.declared_script import Script
from session_cluster.features.rehearsal.copies import RehearsalError, printed
from session_cluster.features.rehearsal.plan import AppAddress, RehearsalResponse
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import forwarded_headers
from session_cluster.shared.visits.https_only import https_headers
from session_cluster.shared.visits.sessions import session_cookie_names, session_keys

# The total timeout for the requests of one call of `PageRequester.request`. Sessions without a
# response by then count as untested.
ROUND_SECONDS = 30
USER_AGENT = "session-cluster rehearsal"
REQUEST_PAGES_SCRIPT = Script(
    "session_cluster/features/rehearsal/scripts/request_pages.sh", inputs="requests cookies seconds"
)


class PageRequester:
    """Requests one page of the app with different sessions.

    The method `request` records its findings in these attributes:
    - `classes`: the Java classes that the app could not deserialize during the latest call.
    - `stored_versions`: the name and stored serialVersionUID of each class in `classes` whose UID
      has changed.
    - `issued`: the Redis keys of the new sessions that the app has created during all calls.
    """

    def __init__(
        self, run: Run, path: str, cookie: str | None, is_encoded: bool, origin: str = ""
    ) -> None:
        """`cookie` is the name of the session cookie, or None to send every likely name.

        `is_encoded` is true if the app expects the session ID in base64. `origin` is the site's URL
        at which a test visitor has reached the app, which may have required HTTPS.
        """
        self._https_headers = https_headers(httpx.URL(origin))
        self.run, self.path, self.is_encoded = run, path, is_encoded
        self.cookies = [cookie] if cookie else sorted(session_cookie_names(run.settings))
        self.classes, self.issued = set[str](), set[str]()
        self.stored_versions: list[tuple[str, str]] = []

    def request(
        self, instance: AppAddress, sessions: Sequence[str]
    ) -> dict[str, RehearsalResponse]:
        """Return the response for each session ID; raises RehearsalError."""
        if not sessions:
            return {}
        requests = (self._options(instance, *each) for each in enumerate(sessions))
        variables = {
            "requests": "next\n".join(requests),
            "cookies": "|".join(re.sub(r"\W", ".", name) for name in self.cookies),
            "seconds": str(ROUND_SECONDS),
        }
        result = self.run.ask(instance.member, REQUEST_PAGES_SCRIPT, variables, 2 * ROUND_SECONDS)
        if not result.succeeded:
            raise RehearsalError(f"{instance.member.name} could not request the page")
        classes = printed(result.lines, "class")
        self.classes = {name for name, *_ in classes}
        self.stored_versions = [(name, version[0]) for name, *version in classes if version]
        ended = set[str]()
        for number, cookie in printed(result.lines, "cookie"):
            name, _, value = cookie.partition("=")
            if value != self._value(sessions[int(number)]):
                ended.add(number)
                self.issued.update(session_keys(self.run.settings, {name: value}))
        return {
            sessions[int(number)]: RehearsalResponse(int(status), ends_session=number in ended)
            for number, status in printed(result.lines, "status")
        }

    def _value(self, session: str) -> str:
        return b64encode(session.encode()).decode() if self.is_encoded else session

    def _options(self, instance: AppAddress, number: int, session: str) -> str:
        """Return one request in the format of curl's configuration files."""
        forwarded = forwarded_headers(self.run.cluster)
        headers: Mapping[str, str] = {
            **forwarded,
            "Host": forwarded["X-Forwarded-Host"],
            **self._https_headers,
            "User-Agent": USER_AGENT,
            TEST_HEADER: PROBE,
            "Cookie": "; ".join(f"{name}={self._value(session)}" for name in self.cookies),
        }
        # Use OPTIONS unless the user has chosen a page with the setting `rehearsal_path`. Spring
        # then loads the session but doesn't call the controller, which avoids side effects.
        method = "GET" if self.run.settings.rehearsal_path else "OPTIONS"
        options = [
            ("request", method),
            ("url", f"http://{instance.member.url_address}:{instance.port}{self.path}"),
            *(("header", f"{name}: {value}") for name, value in headers.items()),
            ("noproxy", "*"),
            ("max-time", str(self.run.settings.session_gate_timeout)),
            ("output", "/dev/null"),
            ("dump-header", str(number)),
            # Write to stderr, because curl's buffered stdout would be lost on a timeout.
            ("write-out", f"%{{stderr}}status {number} %{{http_code}}\n"),
        ]
        return "globoff\n" + "".join(f"{name} = {json.dumps(value)}\n" for name, value in options)
