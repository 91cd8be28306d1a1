"""A fake site for test visitors, without a network."""

from collections.abc import Callable, Sequence

import httpx

from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.visits.visitor import Visitor, cookie_jar

Answer = Callable[[httpx.Request], httpx.Response]


def page(text: str, **headers: str) -> httpx.Response:
    return httpx.Response(200, html=text, headers=headers)


def visitor(
    steps: Sequence[dict[str, object]], answer: Answer, **secrets: str
) -> tuple[Visitor, list[httpx.Request]]:
    """Return a visitor of a site with these responses, and the list that gets its requests."""
    requests: list[httpx.Request] = []

    def take(request: httpx.Request) -> httpx.Response:
        request.read()
        requests.append(request)
        return answer(request)

    client = httpx.Client(
        base_url="http://shop.example",
        cookies=cookie_jar(),
        transport=httpx.MockTransport(take),
    )
    journey = [JourneyStep.model_validate(step) for step in steps]
    return Visitor(client, journey, secrets), requests
