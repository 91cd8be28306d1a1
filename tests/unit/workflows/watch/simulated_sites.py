"""Random sites with visitors, bots and everyday errors, and what a release can do to them.

Times are seconds since the cutover. A release is a function from a request to its response.
"""

from dataclasses import dataclass, field, replace
from itertools import count
from random import Random
from typing import NamedTuple

READ_TIMEOUT, LAST_SECOND = 60, 240
# A status 200 whose body the app aborts, and a response that never comes.
CUT, HANGS = "cut off", "hangs"


class Request(NamedTuple):
    time: float
    client: str
    method: str
    path: str
    has_login: bool = False
    # How long the client waits for a response.
    patience: float = READ_TIMEOUT + 1
    # A query or body that makes every release fail. The log doesn't show it.
    is_malformed: bool = False


class Response(NamedTuple):
    status: int | str
    seconds: float = 0.05
    location: str = ""


OK, TO_LOGIN = Response(200), Response(302, location="/login")
# The method, the path, whether the page needs a login, and its share of the traffic.
PAGES = {
    "public page": ("GET", "/products", False, 0.2),
    "page behind a login": ("GET", "/orders", True, 0.15),
    "form": ("POST", "/cart", True, 0.1),
    "start page": ("GET", "/", False, 0.2),
    "article": ("GET", "/articles/{}", False, 0.15),
    "order": ("GET", "/orders/{}", True, 0.08),
    "search": ("GET", "/search", False, 0.05),
    "login": ("POST", "/login", False, 0.03),
    "rare page": ("GET", "/terms", False, 0.02),
    "recommendations": ("GET", "/recommendations", False, 0.02),
}
KNOWN_PATHS = {path.partition("{")[0] for _, path, _, _ in PAGES.values()}
LOGIN_PATHS = ("/orders", "/cart", "/autosave", "/inbox", "/export", "/poll")


@dataclass
class Site:
    """A healthy site. An event changes its `requests`, and adds to the releases' `changes`."""

    seed: int
    requests: list[Request] = field(default_factory=list)
    # Functions that return a response, or None to leave the request to the healthy site.
    changes_of_new: list = field(default_factory=list)
    changes_of_both: list = field(default_factory=list)
    # When Redis hangs.
    outage: tuple[float, float] = (0, 0)

    def __post_init__(self):
        self.random = random = Random(self.seed)
        self.rate = 10 ** random.uniform(-0.5, 1.5)
        self.addresses = random.choice([1, 2, 8, 60])
        self.is_in_place = random.random() < 0.25
        self.first = -min(5000 / self.rate, random.choice([120, 600, 1800]))
        self.logged_out = random.choice([Response(401), Response(403), TO_LOGIN])
        self.error_share, self.timeout_share = self._sometimes(0.01), self._sometimes(0.005)
        self.flaky_share = self._sometimes(0.5)
        self._bots = count()
        self._add_visitors()

    def _sometimes(self, most):
        return self.random.choice([0, self.random.uniform(0, most)])

    def visitor(self):
        return f"visitor{int(self.addresses * self.random.random() ** 2)}"

    def bot(self):
        """Half of the sites with one address are behind a proxy, which the bots share."""
        return "visitor0" if self.addresses == 1 and self.seed % 2 else f"bot{next(self._bots)}"

    def times(self, rate, first=None, last=LAST_SECOND):
        now = self.first if first is None else first
        while rate and (now := now + self.random.expovariate(rate)) < last:
            yield now

    def _add_visitors(self):
        random, pages = self.random, list(PAGES.values())
        expired, impatient = self._sometimes(0.1), self._sometimes(0.05)
        self.patience = random.choice([10, READ_TIMEOUT + 1])
        for first in range(int(self.first), LAST_SECOND, 30):
            for now in self.times(self.rate * random.uniform(0.6, 1.4), first, first + 30):
                method, path, *_ = random.choices(pages, [each[3] for each in pages])[0]
                patience = 0.01 if random.random() < impatient else self.patience
                path, has_login = path.format(random.randrange(999)), random.random() > expired
                self.requests.append(
                    Request(now, self.visitor(), method, path, has_login, patience)
                )
        for path, most in (("/export", 0.02), ("/poll", 0.2)):
            for now in self.times(self.rate * self._sometimes(most)):
                patience = random.choice([5, 40, 40, 40])
                self.requests.append(Request(now, self.visitor(), "GET", path, True, patience))
        scanner = self.bot()
        for now in self.times(self._sometimes(2), random.uniform(-60, 50)):
            self.requests.append(Request(now, scanner, "GET", f"/wp-{random.randrange(99)}.php"))

    def respond(self, request, is_new):
        for change in self.changes_of_new * is_new + self.changes_of_both:
            if response := change(request):
                return response
        return self._healthy_response(request)

    def _healthy_response(self, request):
        path, dice = request.path, self.random.random()
        if request.has_login and self.outage[0] <= request.time < self.outage[1]:
            return Response(500, 2.5)
        if path.startswith(LOGIN_PATHS) and not request.has_login:
            return self.logged_out
        if request.is_malformed or path == "/export" or dice < self.error_share:
            return Response(500)
        if path == "/recommendations" and dice < self.flaky_share:
            return Response(500)
        if dice > 1 - self.timeout_share:
            return Response(HANGS)
        if path == "/poll":
            return Response(200, 30)
        is_known = path.rstrip("0123456789") in KNOWN_PATHS or path.startswith(LOGIN_PATHS)
        return OK if is_known else Response(404)


def _at(path, response):
    return lambda request: response if request.path == path else None


def logouts(site):
    """One or two users log out, and their open tabs go on sending requests."""
    method, path = site.random.choice([("POST", "/autosave"), ("GET", "/inbox")])
    for _ in range(site.random.choice([1, 2])):
        client, logout = site.visitor(), site.random.uniform(0, 20)
        for now in range(int(site.first), LAST_SECOND, 3):
            site.requests.append(Request(now, client, method, path, now < logout))


def _change_page(site, path, response):
    site.changes_of_new.append(_at(path, response))
    site.changes_of_both.append(_at(path, OK))


def stray_request(site):
    _change_page(site, "/sale", Response(404))
    earlier = [site.random.uniform(site.first, 0) for _ in range(site.random.choice([0, 1, 5]))]
    for now in [*earlier, site.random.uniform(1, 50)]:
        site.requests.append(Request(now, site.visitor(), "GET", "/sale"))


def bots_at_new_login(site):
    _change_page(site, "/stats", site.logged_out)
    for _ in range(2):
        bot, rate = site.bot(), 1 / site.random.choice([10, 30, 120])
        site.requests += [Request(now, bot, "GET", "/stats") for now in site.times(rate)]


def _attack(site, bots, request):
    first, rate = site.random.uniform(-5, 40), site.random.choice([0.5, 2, 10])
    bots = [site.bot() for _ in range(bots)]
    for now in site.times(rate, first, 90):
        site.requests.append(request._replace(time=now, client=site.random.choice(bots)))


def bots_provoke_errors(site):
    method, path = site.random.choice([("GET", "/search"), ("POST", "/login")])
    _attack(site, site.random.choice([1, 2]), Request(0, "", method, path, is_malformed=True))


def password_guessers(site):
    site.changes_of_both.append(lambda request: Response(401) if request.is_malformed else None)
    _attack(site, site.random.choice([1, 40]), Request(0, "", "POST", "/login", is_malformed=True))


def visitors_leave(site):
    """A third of the visitors stop a slow page, as they do when they click on."""
    site.changes_of_both.append(_at("/search", Response(200, 3)))
    for number, each in enumerate(site.requests):
        if each.path == "/search" and each.time > 0 and site.random.random() < 1 / 3:
            site.requests[number] = each._replace(patience=1.5)


def rush_on_broken_page(site):
    for now in site.times(site.rate / 100 + 0.02, last=0):
        site.requests.append(Request(now, site.visitor(), "GET", "/export", True))
    for now in site.times(site.rate / 5, 10, 40):
        site.requests.append(Request(now, site.visitor(), "GET", "/export", True))


def slow_start(site):
    site.changes_of_new.append(
        lambda r: Response(200, 5 - r.time) if r.time < 5 and r.path in KNOWN_PATHS else None
    )
    site.requests = [
        each._replace(patience=2) if 0 <= each.time < 5 else each for each in site.requests
    ]


HARMLESS = {
    "nothing special": lambda site: None,
    "users log out": logouts,
    "a stray request for a removed page": stray_request,
    "two bots at a new login": bots_at_new_login,
    "bots provoke server errors": bots_provoke_errors,
    "password guessers": password_guessers,
    "visitors stop a slow page": visitors_leave,
    "a rush on a page that always fails": rush_on_broken_page,
    "the new JVM is slow at first": slow_start,
}


def redis_hangs(site):
    first = site.random.uniform(2, 40)
    site.outage = (first, first + 8)


@dataclass(frozen=True)
class Fault:
    """The new release gives this response to a share of the requests for a page."""

    response: Response
    share: float = 1
    page: str = "public page"

    def __call__(self, site):
        _, path, needs_login, _ = PAGES[self.page]

        def change(request):
            is_reached = request.path == path and (request.has_login or not needs_login)
            return self.response if is_reached and site.random.random() < self.share else None

        site.changes_of_new.append(change)

    def on(self, page):
        return replace(self, page=page)


FAULTS = {
    "500": Fault(Response(500)),
    "is cut off": Fault(Response(CUT)),
    "500 for half": Fault(Response(500), 0.5),
    "404": Fault(Response(404)),
    "403": Fault(Response(403)),
    "redirects to the login": Fault(TO_LOGIN),
    "hangs": Fault(Response(HANGS)),
}
FAULTY_PAGES = ("public page", "page behind a login", "form")
