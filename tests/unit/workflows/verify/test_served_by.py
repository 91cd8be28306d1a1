"""`verify` finds the servers of its requests in the access log."""

import json
from types import SimpleNamespace

import pytest

from session_cluster.shared.cluster.cluster import build_cluster
from tests.unit.workflows.cluster.test_cluster import APP1, LB, REDIS, host
from tests.verify import access_log

REQUESTS = ["smoke-0", "smoke-1", "smoke-2"]


def served_by(logged):
    cluster = build_cluster([host(LB, "lb"), host(APP1, "app"), host(REDIS, "redis")])
    fields = {"upstream": f"{APP1}:8080", "status": 200, "client": "", "seconds": 0}
    lines = (
        json.dumps({**fields, "time": "2027-01-08T12:00:00+00:00", "visitor_request_id": each})
        for each in logged
    )
    output = SimpleNamespace(stdout_bytes="\n".join(lines).encode())
    lb = SimpleNamespace(run=lambda command: output)
    target = SimpleNamespace(cluster=cluster, paths=cluster.settings.paths, host=lambda _: lb)
    return access_log.served_by(target, cluster.lb[0], "smoke", REQUESTS)


def test_request_that_nginx_serves_itself_may_be_missing():
    assert served_by(["smoke-0", "smoke-2"]) == {APP1}


def test_last_request_must_be_logged(monkeypatch):
    monkeypatch.setattr(access_log, "LOG_SECONDS", 0)
    with pytest.raises(pytest.fail.Exception, match="the request with the ID smoke-2"):
        served_by(["smoke-0", "smoke-1"])
