"""Compares a load balancer's responses before and after the kit takes over a hand-made site."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from roles.agent.entrance.requests import ProbeRequest, ProbeTimeouts
from roles.agent.machine.network import NO_RESPONSE, TIMED_OUT, ProbeResponse
from roles.engine.member import Member
from session_cluster.features.adoption.questions import MOST_REQUESTS, ComparisonRequests
from session_cluster.rollout.proof.asking import Ask
from session_cluster.rollout.proof.differences import (
    VARIES,
    Difference,
    Parts,
    changed_parts,
    common_parts,
    difference,
    parts_of,
)
from session_cluster.shared.cluster.settings import Settings

# The same requests go to the old (hand-made) site and to the new site, in several rounds each.
# ProbeTimeouts takes the seconds allowed for one request and for a whole round. The new site gets
# more time, because its JVM hasn't warmed up yet.
OLD_SITE_TIMEOUTS, NEW_SITE_TIMEOUTS = ProbeTimeouts(4, 30), ProbeTimeouts(15, 60)
# The pause before each round, in seconds. The pauses let transient errors clear. They also make
# timestamps, for example in a redirect's URL, differ between rounds. The comparison ignores parts
# that vary between rounds, so a timestamp isn't reported as a difference between the sites.
PAUSES_OF_OLD, PAUSES_OF_NEW = (0, 1), (0, 1, 2)
# The statuses of temporary failures. A request that gets such a status from the old site is not
# compared, because the normal response to that request is unknown.
UNANSWERED = (TIMED_OUT, 429, 502, 503, 504)
MOST_NAMED = 5


@dataclass
class SiteComparison:
    """The comparison on one load balancer; raises RefusedError if requests can't be sent."""

    settings: Settings
    lb: Member
    questions: ComparisonRequests
    ask: Ask
    sleep: Callable[[float], object]
    # The old site's responses, for the requests that can be compared.
    _before: dict[ProbeRequest, Parts] = field(default_factory=dict)
    _sent_to_old_site: int = 0
    _compared: int = 0

    def ask_old_site(self) -> None:
        """Record the old site's responses, sending each request twice to find parts that vary."""
        requests, seen = (
            self.questions.requests,
            defaultdict[ProbeRequest, list[ProbeResponse]](list),
        )
        for pause in PAUSES_OF_OLD:
            self.sleep(pause)
            found = self.ask(self.lb, requests, OLD_SITE_TIMEOUTS)
            for request, response in found.items():
                seen[request].append(response)
            requests = list(found)
        self._sent_to_old_site = len(requests)
        if all(each.status == NO_RESPONSE for request in requests for each in seen[request]):
            return
        for request in requests:
            parts = common_parts(seen[request])
            unanswered = (*UNANSWERED, self.questions.refusals.get(request))
            if parts["status"] != VARIES and seen[request][0].status not in unanswered:
                self._before[request] = parts

    def differences(self) -> list[Difference]:
        """Send the requests to the new site, and return the differences that persist on retries.

        Expected differences are ignored: rejections by a rate limit or by maintenance mode, and
        404s for the Actuator paths that the kit hides.
        """
        requests, seen = list(self._before), defaultdict[ProbeRequest, list[ProbeResponse]](list)
        for pause in PAUSES_OF_NEW:
            if not requests:
                break
            self.sleep(pause)
            found = self.ask(self.lb, requests, NEW_SITE_TIMEOUTS)
            for request, response in found.items():
                seen[request].append(response)
            requests = [each for each in requests if seen[each] and self._differs(each, seen[each])]
        self._compared = sum(not self._is_refused(r, seen[r][-1]) for r in seen if seen[r])
        return [difference(r, self._before[r], self._after(r, seen[r])) for r in requests]

    def _after(self, request: ProbeRequest, responses: Sequence[ProbeResponse]) -> Parts:
        parts = common_parts([each for each in responses if each.status == responses[-1].status])
        if request in self.questions.to_old_app:
            parts["note"] = "but from the old app, which will stop: nginx_site still names its port"
        return parts

    def _differs(self, request: ProbeRequest, responses: Sequence[ProbeResponse]) -> bool:
        last = responses[-1]
        if self._is_refused(request, last) or self._is_planned_404(request, last):
            return False
        is_changed = bool(changed_parts(self._before[request], parts_of(last)))
        return is_changed or request in self.questions.to_old_app

    def _is_refused(self, request: ProbeRequest, response: ProbeResponse) -> bool:
        in_maintenance = self.settings.maintenance and response.status == 503
        return in_maintenance or response.status == self.questions.refusals.get(request)

    def _is_planned_404(self, request: ProbeRequest, response: ProbeResponse) -> bool:
        """Return whether the response is a 404 for an Actuator path that the kit hides."""
        settings, actuator = self.settings, self.settings.actuator
        if response.status != 404 or actuator.has_own_port:
            return False
        path, base = request.path.partition("?")[0], settings.public_path(actuator.base)
        is_public = path in (f"{base}/{name}" for name in settings.public_endpoints)
        return f"{path}/".startswith((f"{base}/", f"{actuator.base}/")) and not is_public

    def summary(self, accepted: int) -> Iterator[str]:
        """Describe a passed comparison, in which the operator allowed `accepted` differences."""
        result = f"accepted differences: {accepted}" if accepted else "no unplanned difference"
        if self._compared:
            yield f"compared {self._compared} requests with the old site; {result}"
        else:
            yield "nothing could be compared with the old site"
        for reason, count in self._omissions().items():
            if count:
                yield f"requests that were not compared, {reason}: {count}"
        if locations := sorted(self.questions.left_out):
            more = len(locations) - MOST_NAMED
            named = ", ".join(locations[:MOST_NAMED]) + (f" and {more} more" if more > 0 else "")
            yield f"locations for which no request is known to be harmless: {named}"

    def _omissions(self) -> Mapping[str, int]:
        questions, before = self.questions, len(self._before)
        unsent = len(questions.requests) - self._sent_to_old_site
        return {
            f"beyond the limit of {MOST_REQUESTS}": questions.beyond_limit,
            f"beyond the limit of {OLD_SITE_TIMEOUTS.round_seconds} s "
            "or for another host's address": unsent,
            "because the old site had no steady response": self._sent_to_old_site - before,
            f"because of a rate limit, maintenance mode or the limit of "
            f"{NEW_SITE_TIMEOUTS.round_seconds} s": before - self._compared,
        }
