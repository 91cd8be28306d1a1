"""A load balancer that follows nginx's rendered maps, and asks the real hold service's code."""

import re
from copy import copy
from functools import cache, lru_cache

from roles.agent.hold.backends import backends_in
from roles.agent.hold.choosing import RoutingQuery, choose
from roles.agent.hold.holds import held, next_holds
from roles.agent.hold.routes import routes_in
from roles.lb.facts import LbFacts
from roles.lb.upstream import variable_name
from tests.unit.doubles.lb import lb_settings
from tests.unit.doubles.nginx_maps import Maps

# Among the addresses of a request: it may have to wait.
HELD = None
SETTINGS = lb_settings()
APP = variable_name(SETTINGS)
IN_REDIS = f"{APP}_in_redis"

maps_of = lru_cache(maxsize=2)(Maps)


class Balancer:
    def __init__(self, start_seconds):
        self._start_seconds, self.holds = start_seconds, {}
        # The load balancer whose hold service responds. An old worker is a copy that keeps it.
        self._host = self
        self.load((), "")

    def load(self, backends, upstream):
        self.backends, self._maps = backends, maps_of(upstream)
        self._lines = backends_in(upstream)
        self._routes = routes_in(upstream)
        self._servers = [each for each in backends if each.state in ("active", "out")]
        self.slots_for = cache(self._slots_for)
        cookies = dict(re.findall(r"^# Cookie of: (\w+) ?(.*)$", upstream, re.MULTILINE))
        self.facts = LbFacts(backends=backends, cookie_of_profile=cookies)

    def reboot(self):
        """Keep nginx's files, and forget what the hold service has seen."""
        self.holds = {}

    def look(self, moment):
        self._moment = moment
        self.holds = next_holds(self._lines, self.holds, moment, self._start_seconds)

    def worker(self):
        """Return an nginx worker, which keeps the current files after a reload."""
        worker = copy(self)
        worker.slots_for = cache(worker._slots_for)
        return worker

    def addresses_after_upload(self, cookie_header):
        """Return where this worker may send a request whose body has arrived only now."""
        routings = {each._maps.value(f"{APP}_routing", {}) for each in (self, self._host)}
        request = {"request_method": "POST", "http_cookie": cookie_header}
        unknown = self._maps.value(f"{APP}_unknown", request)
        return self.addresses(self.slots_for(cookie_header), unknown if len(routings) > 1 else None)

    def addresses(self, slots, rerouted_cookies=None):
        """Return where a request may end up that nginx has mapped to one of `slots`."""
        found = set()
        for slot in slots:
            direct = [s for s in self._servers if s.id == slot and s.profile == "sticky"]
            if rerouted_cookies is not None:
                tried = self._ask(RoutingQuery(slot, cookies=rerouted_cookies))
            elif slot == "any":
                tried = self._pool()
            elif direct and not direct[0].held_by:
                tried = {direct[0].address}
            else:
                tried = self._ask(RoutingQuery(slot))
            for address in tried:
                if self._is_served(address):
                    found.add(address)
                else:
                    found |= self._fail_over(address, rerouted_cookies or "")
        return set(filter(self._is_served, found))

    def _slots_for(self, cookie_header):
        slot = self._maps.value(f"{APP}_slot", {"http_cookie": cookie_header, IN_REDIS: IN_REDIS})
        return tuple(self._maps.choices(IN_REDIS)) if slot == IN_REDIS else (slot,)

    def set_cookie_headers(self, browser, address, name, value):
        """Return the headers that a browser gets if the JVM at `address` sets a cookie."""
        of_app = f"{name}={value}; Path=/"
        request = {
            **{f"cookie_{each}": sent for each, sent in browser.cookies.items()},
            f"{APP}_slot": self.slots_for(browser.header)[0],
            "upstream_addr": address,
            "upstream_http_set_cookie": of_app,
            f"upstream_cookie_{name}": value,
        }
        added = (self._maps.value(f"{APP}_{each}", request) for each in ("cookie", "replaced"))
        return [of_app, *added]

    def _pool(self):
        return {each.address for each in self._servers if each.in_rotation}

    def _is_served(self, address):
        return address is HELD or self._host._moment.is_open(address)

    def _fail_over(self, address, cookies):
        failed = next((each.id for each in self.backends if each.address == address), "")
        return self._ask(RoutingQuery(failed, has_failed=True, cookies=cookies))

    def _ask(self, question):
        host = self._host
        lines, waiting = host._lines, held(host.holds)
        # The service shuffles them.
        orders = (lines[first:] + lines[:first] for first in range(len(lines)))
        answers = {
            choose(host._routes, order, (), waiting, host._moment, question) for order in orders
        }
        return answers - {""} | (self._pool() if "" in answers else set())
