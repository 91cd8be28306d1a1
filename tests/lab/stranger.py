"""Deploy a third-party app to a lab, and send traffic to it."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
from pydantic import TypeAdapter

from lab import commands
from lab.commands import LAB_INVENTORY, Outcome
from lab.lab import print_app_port
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.visits.clients import trusting
from session_cluster.shared.visits.visitor import Visitor, cookie_jar
from session_cluster.verify.target import open_target
from tests.lab.rig import Rig, Seen
from tests.lab.watched import Watched

# A journey in the format of the settings.
Written = Sequence[dict[str, Any]]
SECONDS = 10


def journey(steps: Written) -> str:
    """Return the setting for a journey."""
    return f"journey={json.dumps(steps)}"


@dataclass(frozen=True)
class Stranger(Watched):
    """A third-party app; its operator only configures `settings` and the `inventory`."""

    rig: Rig
    settings: tuple[str, ...]
    inventory: Path

    # Fewer than usual, because other apps have visitors at the same time.
    visitors = 12

    def deploy(self, *data: str, **options: Any) -> Outcome:
        """Deploy the app, which may fail."""
        return self.rig.deploy(*self.settings, *data, inventory=self.inventory, **options)

    def deploy_well(self, *data: str, **options: Any) -> Outcome:
        """Deploy the app, which must succeed."""
        return self.rig.deploy_well(*self.settings, *data, inventory=self.inventory, **options)

    def verify_well(self, *data: str, only: str = "") -> Outcome:
        """Verify the app, which must succeed."""
        return self.rig.verify_well(*self.settings, *data, inventory=self.inventory, only=only)

    @contextmanager
    def visitor_at(self, server: str, steps: Written) -> Iterator[Visitor]:
        """Provide a visitor who sends requests to one app server, without the load balancer."""
        port = self.rig.run(server, print_app_port(self.target.cluster.settings.paths)).strip()
        url = f"http://{self.rig.address(server)}:{port}"
        journey_steps = TypeAdapter(list[JourneyStep]).validate_python(steps)
        # Draining the server would wait for an idle connection.
        transport = httpx.HTTPTransport(
            verify=trusting(None), limits=httpx.Limits(max_keepalive_connections=0)
        )
        client = httpx.Client(
            base_url=url, cookies=cookie_jar(), timeout=SECONDS, transport=transport
        )
        with client:
            yield Visitor(client, journey_steps, journey_secrets(journey_steps))


@contextmanager
def alone(
    rig: Rig,
    name: str,
    settings: tuple[str, ...],
    seen: Seen,
    *visitors: str,
    inventory: Path = LAB_INVENTORY,
) -> Iterator[Stranger]:
    """Provide the only app on a lab's hosts.

    `visitors` are settings that only apply to its visitors, such as another journey.
    """
    environment = commands.lab_environment(rig.topology)
    with open_target(str(LAB_INVENTORY), (*settings, *visitors), environment) as target:
        yield Stranger(target, seen, f"the {name}", rig, settings, inventory)
