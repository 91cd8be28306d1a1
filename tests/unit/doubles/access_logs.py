"""Lines of nginx's access log, and the requests that the kit reads from them."""

import json
from datetime import datetime

from roles.agent.access_log.pages import RequestGroup


def line(status=200, uri="/", upstream="192.0.2.11:8080", at=None, **changes):
    when = datetime.fromtimestamp(at) if at else datetime.now()
    fields = {
        "time": when.astimezone().isoformat(timespec="seconds"),
        "visitor_request_id": "",
        "client": "203.0.113.1",
        "method": "GET",
        "uri": uri,
        "status": status,
        "seconds": 0.25,
        "upstream": upstream,
        "upstream_status": str(status),
    }
    return json.dumps(fields | changes, separators=(",", ":"), ensure_ascii=False) + "\n"


def requests(
    count=1, status=200, path="/", client="-", method="GET", time=0.0, to="a:1", seconds=0.1
):
    return RequestGroup(time, to, status, client, method, path, path, count, seconds, seconds)
