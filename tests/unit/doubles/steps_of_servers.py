"""Run steps of load balancers and app servers on fake hosts."""

from pathlib import Path
from unittest.mock import patch

import pytest
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.agent.machine.network import ProbeResponse
from roles.agent.steps.slot import Actions
from roles.app import copying
from roles.app.steps import install_release, install_slots, restore_tcp_timeout, share_old_folders
from roles.engine import pyinfra_internals
from roles.engine.errors import RefusedError
from roles.engine.steps import changes as trial
from roles.engine.steps import transfers
from roles.lb import static_files
from roles.lb.static_files import GIVE_STATIC_SCRIPT
from roles.profile import Profile
from roles.system.steps import mark_format
from session_cluster.commands.patch import host_patch
from session_cluster.commands.patch.facts import Updates
from session_cluster.commands.patch.host_patch import find_updates
from session_cluster.features.adoption import actions as adoption
from session_cluster.features.adoption.old_site.spring_query import QUERY_SCRIPT
from session_cluster.features.adoption.old_site.survey import SURVEY_SCRIPT
from session_cluster.features.certificates import steps as certificates
from session_cluster.features.monitoring import steps as monitoring
from session_cluster.features.rehearsal import copies
from session_cluster.features.rehearsal.pages import PageRequester
from session_cluster.features.rehearsal.plan import AppAddress
from session_cluster.features.virtual_ip import answering as virtual_ip_visit
from session_cluster.features.virtual_ip import steps as virtual_ip
from session_cluster.features.virtual_ip.moving import move_address
from session_cluster.rollout import load_balancers
from session_cluster.rollout.out_of_redis import list_sessions
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.cluster.connections import CONNECTIONS_SCRIPT
from session_cluster.shared.comparison.steps import record_site
from session_cluster.shared.run.revision_files import running_files
from session_cluster.shared.visits.in_redis import forget
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import INVENTORY, KEPT_REVISIONS, host_facts
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST


def get_certificates(hosts: AnsweringHosts, jar: str) -> None:
    """Create a self-signed certificate, get one from a CA, and stop its renewal."""
    asking = hosts.run(app_jar=jar, server_names=["shop.example"], tls="acme")
    lb = asking.cluster.lb[0]
    steps = [(certificates.make_self_signed, asking), (certificates.request_from_ca, asking)]
    hosts.all_facts[lb.name] = [*FRESH_HOST.splitlines(), "acme_directory https://acme.example"]
    steps.append((certificates.stop_renewing, hosts.run(app_jar=jar)))
    for operation, run in steps:
        host = run.host(lb)
        with ctx_host.use(host):
            for step in operation._inner(run=run, member=lb):
                step.execute(host.state, host, {})


def bring(hosts: AnsweringHosts) -> None:
    """Roll back to a revision that one of the app servers doesn't have."""
    hosts.all_facts["app2"] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    back = hosts.run("rollback")
    back.inventory.state.current_stage = StateStage.Execute
    servers = back.cluster.app
    host = back.host(servers[0])
    with ctx_host.use(host):
        *_, receive = copying.bring_revision._inner(
            back, servers[0], servers, lambda: back.decision.kept_revision
        )
        receive.execute(host.state, host, {})


def relabel(hosts: AnsweringHosts) -> None:
    """Install the running JAR under a label."""
    release = hosts.run().decision.release
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), f"release {release}", f"whole {release}"]
    run = hosts.run(release_label="again")
    server = run.cluster.app[0]
    with ctx_host.use(run.host(server)):
        (command,) = install_release._inner(run, server, run.decision.artifact)
    command.function(run.inventory.state, run.host(server), *command.args)


def start_a_slot(hosts: AnsweringHosts) -> None:
    relabel(hosts)
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), "has_short_tcp_timeout yes"]
    run = hosts.run()
    server = run.cluster.app[0]
    for step in (mark_format, install_slots, restore_tcp_timeout):
        (command,) = step._inner(run, server)
        command.function(run.inventory.state, run.host(server), *command.args)
    SlotController(run).act(Actions.start, Slot(server.name, "blue"))
    run._inspect(server, run.facts(server), Profile.STICKY)
    running_files(run, server)
    pyinfra_internals._inventory_files[run.inventory] = INVENTORY
    (record,) = record_site._inner(run, server)
    record.function(run.inventory.state, run.host(server), *record.args)
    run.ask(server, CONNECTIONS_SCRIPT, {"endpoints": ""})


def rehearse(hosts: AnsweringHosts) -> None:
    """Run each script of a rehearsal."""
    run = hosts.run()
    copies.make_copies(run, "own")
    PageRequester(run, "/", None, is_encoded=True).request(
        AppAddress(run.cluster.app[0], 8080), ["copy"]
    )
    copies.count_classes(run, ["copy"], ["shop.Cart"])
    copies.delete_copies(run)


def forget_on_a_draining_slot(hosts: AnsweringHosts) -> None:
    """Delete and list sessions in the kit's Redis and in an external one, in a swap."""
    run = hosts.run(session_profile="sticky")
    redis = run.cluster.redis[0]
    run.first_facts[redis] = host_facts(["redis_listens 6379"])
    for address in (redis.address, "redis.example"):
        slot = ["blue_state draining", f"blue_session_store shop plain {address}:6379"]
        run.first_facts[run.cluster.app[0]] = host_facts(slot)
        forget(run, ["shop:sessions:1"])
        with patch.object(run, "facts", run.first_facts.get):
            run.first_facts |= {m: host_facts([]) for m in run.members if m not in run.first_facts}
            list_sessions(run)
        run.redis_history.follow_running_slots()


def patch_and_monitor(hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run each script of a patch, of the metrics and of a report."""
    monkeypatch.setattr(host_patch, "reconnect", lambda host: None)
    run = hosts.run(virtual_ip="192.0.2.9", metrics_folder="/metrics", allow_downtime=True)
    member = run.cluster.redis[0]
    hosts.all_facts[member.name] = [*FRESH_HOST.splitlines(), "address eth0 192.0.2.9/24"]
    find_updates(run, member)
    for need in ("outdated redis", "needs_reboot yes"):
        hosts.answers["install_updates"] = [need]
        host_patch.HostPatch(run, member, Updates())._update(Updates())
    with pytest.raises(RefusedError, match="No load balancer took the virtual address"):
        move_address(run, member, run.cluster.lb)
    (install,) = monitoring.apply._inner(run, member)
    install.function(run.inventory.state, run.host(member), *install.args)


def share_an_address(hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Set up a virtual IP address that doesn't respond to this machine."""
    monkeypatch.setattr(trial, "reconnect", lambda host: None)
    monkeypatch.setattr(virtual_ip_visit, "_error_from_control_machine", lambda run: "no answer")
    hosts.answers["ask_address"] = printed(ProbeResponse(204))
    run = hosts.run(virtual_ip="192.0.2.9")
    lb = run.cluster.lb[0]
    hosts.all_facts[lb.name] = [*FRESH_HOST.splitlines(), f"address eth0 {lb.address}/24"]
    with ctx_host.use(run.host(lb)):
        (share,) = virtual_ip.configure_address._inner(
            run, lb, [lb], lambda: virtual_ip_visit.unanswered(run), newcomers=True
        )
        share.execute(run.host(lb).state, run.host(lb), {})


def move_in(hosts: AnsweringHosts, folder: Path) -> None:
    """Run the scripts of an adoption, of nginx_site and of static_folder."""
    (folder / "site.conf").write_text(
        "server { root $shop_static; location / { proxy_pass http://shop; } }"
    )
    (folder / "dist").mkdir()
    (folder / "dist/index.html").touch()
    own = {"nginx_site": folder / "site.conf", "static_folder": folder / "dist", "app_name": "shop"}
    run = hosts.run(app_jar=folder / "site.jar", adopt_folders={"/srv/uploads": ""}, **own)
    run.inventory.state.current_stage = StateStage.Execute
    lb, server = run.cluster.lb[0], run.cluster.app[0]
    hosts.script_text(SURVEY_SCRIPT, {})
    hosts.script_text(QUERY_SCRIPT, dict.fromkeys(QUERY_SCRIPT.inputs.split(), ""))
    adoption.act(run, "begin", [lb])
    transfers.download(run, lb, GIVE_STATIC_SCRIPT, {"version": "1"}, folder / "static")
    *_, install = static_files.install._inner(run, lb, [lb], "1", run.decision.static_folder, ())
    hosts.failing = {"share_folders"}
    for step in (
        install,
        *load_balancers.try_own_site._inner(run, lb),
        *share_old_folders._inner(run, server),
    ):
        step.function(run.inventory.state, run.host(lb), *step.args)
    hosts.failing = set()
