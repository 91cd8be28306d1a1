"""Repeats a request that this host's nginx has not answered, and reports what went wrong."""

import json
import re
from typing import NamedTuple

from roles.agent.entrance.requests import curl_options, request_from
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import CURL

# curl's exit codes for a connection that the server has accepted, and closed without a response.
CLOSED = (52, 56)
# The request's URL is left out, because other visitors' requests may have secrets in theirs.
UPSTREAM_ERROR = re.compile(r'\*\d+ (.*?), client: .*, upstream: "\w+://([^/"]+:\d+)/')


class FailedRequest(NamedTuple):
    """The request as JSON, its time limit, and the site's error log."""

    request: str
    request_seconds: int
    error_log: str


class Explanation(NamedTuple):
    """The errors of curl and nginx, and whether nginx has closed the connection, as 444 does."""

    errors: list[str]
    was_closed: bool


def main(machine: Machine, failed: FailedRequest) -> Explanation:
    request, log = request_from(json.loads(failed.request)), machine.files.status(failed.error_log)
    ended = machine.commands.run(
        *(*CURL, "--show-error", "--http1.1", "--output", "/dev/null", *curl_options(request)),
        *("--max-time", str(failed.request_seconds), "--url", request.url),
    )
    logged = machine.files.read(failed.error_log, start=log.size if log else 0) or b""
    errors = ended.errors.decode(errors="replace").splitlines()[:1]
    for error, backend in UPSTREAM_ERROR.findall(logged.decode(errors="replace")):
        errors.append(f"nginx: {error} {backend}")
    return Explanation(list(dict.fromkeys(errors)), ended.code in CLOSED)
