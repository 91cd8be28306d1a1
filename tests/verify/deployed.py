"""Reads which session profile the app servers run, and compares it with the settings."""

from collections.abc import Mapping
from dataclasses import dataclass

from roles.agent.slots.reported import ReportedProperties
from roles.engine.member import Member
from roles.profile import Profile
from session_cluster.shared.cluster.facts import HostFacts, parse_facts
from session_cluster.shared.run.gathering import FACTS_SCRIPT, fact_variables
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, fail_check
from tests.verify.in_parallel import read_each


@dataclass(frozen=True)
class Deployed:
    """The configured profile, and the facts of each app server by its name."""

    configured: Profile
    servers: Mapping[str, HostFacts]

    @property
    def cookie_names(self) -> set[str]:
        """Return the names of the session cookie that the JVMs have reported."""
        return {slot.cookie for facts in self.servers.values() for slot in facts.slots} - {""}

    @property
    def reported(self) -> ReportedProperties:
        """Return the properties of the first active JVM."""
        slots = (facts.slot("active") for facts in self.servers.values())
        return next((slot.reported for slot in slots if slot.revision), ReportedProperties())

    def check_profile(self, evidence: Evidence) -> None:
        """Fail if a server runs another profile, and repeat that in the output's last line.

        Other checks may fail for the same reason, such as those of Redis or the firewall.
        """
        # A server without a release has no profile. Other checks report such a server.
        profiles = {name: facts.profile for name, facts in self.servers.items() if facts.profile}
        running = set(profiles.values())
        if running <= {self.configured}:
            return
        if len(running) == 1:
            found = str(running.pop())
            advice = f"Verify it with `--data session_profile={found}`, or deploy the settings"
        else:
            found = " and ".join(f"{profile} on {name}" for name, profile in profiles.items())
            advice = "Deploy, so that all servers run the same profile"
        difference = f"The site runs {found}, but session_profile is {self.configured}"
        evidence.conclude(f"{difference}. {advice}.")
        fail_check(
            ", ".join(profiles),
            "the site runs the configured session profile",
            expected=self.configured,
            found=f"{found}. {advice}.",
            command="session-cluster status INVENTORY",
        )


def read_facts(target: Target, member: Member) -> HostFacts:
    variables = target.paths.variables | fact_variables(target.cluster, member)
    return parse_facts(target.ask(member, FACTS_SCRIPT, variables))


def read_deployed(target: Target) -> Deployed:
    reads = read_each(target, target.cluster.app, read_facts)
    servers = {name: read.result() for name, read in reads.items()}
    return Deployed(target.cluster.settings.session_profile, servers)
