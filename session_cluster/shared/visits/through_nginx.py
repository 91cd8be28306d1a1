"""Test visitors whose requests go through a load balancer's nginx, like real requests."""

from collections.abc import Sequence

import httpx

from roles.engine.member import Member
from roles.engine.pyinfra_internals import transport_of
from roles.lb.upstream import variable_name
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import nginx_client
from session_cluster.shared.visits.health_checks import Visits
from session_cluster.shared.visits.visitor import Visitor


class VisitsThroughNginx(Visits):
    """Runs test visitors through the load balancer `lb`.

    The visitors follow the journey (a scripted series of requests) that applies to `revision` (a
    release plus its settings) on `server`.

    `slot_id` directs new visitors to one slot (a server's blue or green JVM), by giving them that
    slot's affinity cookie. All test visitors share an IP address, so without the cookie, ip_hash
    would send them all to the same server.
    """

    def __init__(
        self, run: Run, lb: Member, server: Member, revision: str = "", slot_id: str = ""
    ) -> None:
        super().__init__(run, server, run.settings.visitor_port, revision=revision)
        self.lb, self._slot_id = lb, slot_id

    def client(self, port: int, seconds: int) -> httpx.Client:
        client = nginx_client(self.run.cluster, transport_of(self.run.host(self.lb)), seconds)
        if self._slot_id:
            # Set the affinity cookie through a simulated response, so that httpx stores the cookie
            # under the site's domain. A later Set-Cookie from nginx then replaces it, instead of
            # adding a second cookie.
            cookie = f"{variable_name(self.settings)}_server={self._slot_id}; Path=/"
            request = client.build_request("GET", "/")
            response = httpx.Response(200, headers={"Set-Cookie": cookie}, request=request)
            client.cookies.extract_cookies(response)
        return client

    def set_journey(self, visitor: Visitor, journey: Sequence[JourneyStep]) -> None:
        """Set a visitor's journey, mapping the app's paths to the paths that nginx publishes."""
        visitor.journey, visitor.walk.journey = journey, self.settings.with_public_paths(journey)
