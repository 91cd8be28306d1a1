"""Sends the requests of simulated visitors through a load balancer's nginx, like real requests."""

from collections.abc import Sequence

import httpx

from roles.engine.member import Member
from roles.engine.pyinfra_internals import transport_of
from roles.lb.upstream import variable_name
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import nginx_client
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.visits import Visits


class VisitsThroughNginx(Visits):
    """Simulates visitors who reach the app through the load balancer `lb`.

    `server` and `revision` specify which stored journey to look up. They don't affect where nginx
    sends the requests.

    All simulated visitors share an IP address, so ip_hash would send them all to the same server.
    To target one slot, pass `slot_id`. New visitors then start with that slot's affinity cookie.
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
