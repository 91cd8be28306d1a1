"""Measure the same site with each session profile, under the same traffic."""

from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field, replace

from bench.floors import ready_again_seconds
from bench.machine import machine_facts
from bench.site import Site, bare_site
from evidence.batches import read_batches
from evidence.findings import Findings
from evidence.hosts import describe
from evidence.sizes import Sized
from evidence.sizing import measure_sizes
from evidence.visit import Event, Phase, Visit
from lab.commands import BIN, LAB_INVENTORY, lab_environment
from lab.ledger.traffic import Traffic
from lab.phases import Phases
from roles.profile import Profile
from session_cluster.verify.target import Target

LAB = "session-evidence"
CALM_SECONDS = 20
# The duration of the traffic before and after an event.
BEFORE_SECONDS, AFTER_SECONDS = 4, 10


def measure(phases: Phases) -> Findings:
    """Measure in a separate lab, and remove it at the end."""
    made = machine_facts()
    with ExitStack() as lab:
        with phases.phase("Start a lab of bare hosts"):
            site = lab.enter_context(bare_site(LAB))
        story = Story(site, phases)
        story.deploy(Profile.LOCAL)
        story.look(Profile.LOCAL)
        story.deploy(Profile.STICKY)
        story.look(Profile.STICKY)
        story.release(Profile.STICKY)
        story.kill_a_server(Profile.STICKY)
        story.settle(Profile.STICKY)
        story.swap(Profile.CLUSTERED)
        story.look(Profile.CLUSTERED)
        story.release(Profile.CLUSTERED)
        story.kill_a_server(Profile.CLUSTERED)
        story.swap(Profile.STICKY)
        return Findings(made, describe(site.target), "make evidence", story.visits, story.sizes)


@dataclass
class Story:
    """The sequence of deploys and failures at a site, and the measured results."""

    site: Site
    phases: Phases
    visits: list[Visit] = field(default_factory=list)
    sizes: list[Sized] = field(default_factory=list)
    releases: int = 1

    def deploy(self, profile: Profile) -> None:
        """Deploy a profile without traffic. Sessions can't move into or out of `local`."""
        self._deploy(profile, f"{profile}: deploy", may_end_sessions=True)

    def settle(self, profile: Profile) -> None:
        """End the draining, so that earlier events don't count towards the next one.

        That reloads nginx, which then also forgets the failures of a killed server.
        """
        self._deploy(
            profile, f"{profile}: end the draining", script="drain.py", may_end_sessions=True
        )

    def look(self, profile: Profile) -> None:
        """Measure a site without a disturbance."""
        everywhere = self.site.target
        targets = {Event.NETWORKS: everywhere, Event.OFFICE: behind_one_address(everywhere)}
        for event, target in targets.items():
            with self.phases.phase(f"{profile}: {event}"), Traffic(target) as traffic:
                traffic.last(CALM_SECONDS)
            self._keep(profile, event, traffic)
        with self.phases.phase(f"{profile}: sessions of several sizes"):
            self.sizes += measure_sizes(self.site, profile)

    def kill_a_server(self, profile: Profile) -> None:
        """Kill the app on the first app server under traffic; systemd starts it again."""
        server = self.site.target.cluster.app[0]
        kill = f"systemctl kill --signal=KILL {self.site.target.paths.active_unit}"
        with self.phases.phase(f"{profile}: kill"), Traffic(self.site.target) as traffic:
            traffic.last(BEFORE_SECONDS)
            killed = traffic.elapsed
            ready_again_seconds(self.site, server, kill)
            phase = Phase(server.name, killed, traffic.elapsed)
            traffic.last(AFTER_SECONDS)
        self._keep(profile, Event.KILL, traffic, phase)

    def release(self, profile: Profile) -> None:
        """Deploy another release under traffic."""
        self.releases += 1
        self._deploy_under_visitors(profile, Event.RELEASE)

    def swap(self, profile: Profile) -> None:
        """Deploy another profile under traffic."""
        self._deploy_under_visitors(profile, Event.SWAP)

    def _deploy_under_visitors(self, profile: Profile, event: Event) -> None:
        output: list[tuple[float, str]] = []
        with Traffic(self.site.target) as traffic:
            traffic.last(BEFORE_SECONDS)
            self._deploy(
                profile,
                f"{profile}: {event}",
                lambda line: output.append((traffic.elapsed, line)),
            )
            traffic.last(AFTER_SECONDS)
        self._keep(profile, event, traffic, *read_batches(output))

    def _deploy(
        self,
        profile: Profile,
        title: str,
        on_line: Callable[[str], None] = lambda line: None,
        script: str = "deploy.py",
        may_end_sessions: bool = False,
    ) -> None:
        # The same JAR with another label counts as a new release.
        data = {
            "session_profile": profile,
            "allow_session_loss": str(may_end_sessions).lower(),
            "release_label": f"evidence-{self.releases}",
        }
        overrides = [part for item in data.items() for part in ("--data", "=".join(item))]
        command = [str(BIN / "pyinfra"), "-y", "-v", str(LAB_INVENTORY), script, *overrides]
        self.phases.run(title, command, lab_environment(self.site.topology), on_line)

    def _keep(self, profile: Profile, event: Event, traffic: Traffic, *phases: Phase) -> None:
        servers = [server.name for server in self.site.target.cluster.app]
        seconds = traffic.totals.seconds
        self.visits.append(Visit(profile, event, seconds, traffic.entries, servers, phases))


def behind_one_address(target: Target) -> Target:
    """Return the same cluster, with one source address for all visitors."""
    hosts = {
        name: replace(host, data={**host.data, "visitor_addresses": addresses[:1]})
        if (addresses := host.data.get("visitor_addresses"))
        else host
        for name, host in target.hosts.items()
    }
    return replace(target, hosts=hosts)
