"""A rollback's revision passes through a file of the control machine."""

from hashlib import sha256

from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.app import copying
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import KEPT_REVISIONS
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.steps_of_servers import bring


def test_receiver_checks_the_bytes_that_were_streamed(hosts: AnsweringHosts) -> None:
    hosts.streamed = bytes(range(256))
    bring(hosts)
    assert hosts.given["receive"]["sha256"] == sha256(hosts.streamed).hexdigest()


def test_revision_that_is_cut_off_is_not_uploaded(hosts: AnsweringHosts) -> None:
    hosts.streamed, hosts.failing = b"a part", {"give"}
    hosts.all_facts["app2"] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    run = hosts.run("rollback")
    run.inventory.state.current_stage = StateStage.Execute
    servers = run.cluster.app
    with ctx_host.use(run.host(servers[0])):
        (refusal,) = copying.bring_revision._inner(
            run, servers[0], servers, lambda: run.decision.kept_revision
        )
    assert "from app2: it is incomplete there" in refusal.args[0]
