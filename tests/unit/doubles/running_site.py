"""App servers, load balancers and visitors on one clock. Each tick checks the invariants."""

from contextlib import contextmanager
from functools import cache
from itertools import count

from roles.agent.deploy_lock import is_alive
from roles.agent.hold.backends import STANDBY
from roles.agent.hold.holds import HoldContext
from roles.agent.limits import SILENCE_SECONDS, STOP_SECONDS
from roles.agent.slots.handover import read_order
from tests.unit.doubles.app_machine import CHECKS, SESSION_SECONDS, AppMachine, SteppingClock
from tests.unit.doubles.balancer import HELD, Balancer
from tests.unit.doubles.browser import Browser
from tests.unit.doubles.tomcat import Redis, Session, copies_in, sessions_in

LONGEST_LEAP = 600


class RunningSite:
    def __init__(self, lbs):
        self.clock, self.hosts, self.inventory = SteppingClock(), {}, []
        self.lbs = [Balancer(CHECKS.readiness_timeout) for _ in range(lbs)]
        self.numbers, self.live_run, self._silence = count(1), "", 0
        # Each visitor's browser, by session.
        self.visitors, self.redis, self._alive, self._ended = {}, Redis(), set(), set()
        self.expired = set()
        # The browsers with a signed cookie and no session, by their load balancer and first slot.
        self.signed_in = {}
        # Whether an app that signs cookies also gives its next visitors a session.
        self.needs_sessions = False
        # The browsers whose sessions have ended.
        self._logged_out, self._of_redis = [], set()
        # The sessions that an accident has ended, and of which a failed swap has left a copy.
        self._only_copied = set()
        # The places of the losses in the plans since the last complete run.
        self.doomed = set()
        # Those among them that dead runs have announced; such sessions may still be in a file.
        self.given_up, self._places = set(), {}
        # Whether a plan has said that a removed server can't follow sessions out of Redis.
        self.is_stranding_announced = False
        # How many more sessions in memory may end.
        self.spare = 0
        # The JVMs that a run has started and not accepted; the releases that have passed.
        self.unchecked, self.passed = set(), set()
        # The servers that have crashed, until all their slots are back.
        self.recovering, self._orphans = set(), set()
        # For each session with a slow upload under way: the nginx worker that receives it.
        self._uploads = {}
        # The JVMs that forward a visitor's requests to the JVM that uses Redis.
        self._forwarding = set()
        self.clock.listeners.append(self._tick)

    def add_host(self, name):
        self.hosts[name] = AppMachine(self.clock)
        self.hosts[name].systemd.redis = self.redis
        self.inventory.append(name)

    @property
    def in_redis(self):
        return self.redis.sessions

    def _served_from_redis(self):
        """Leave out the copies of a restart in place that has not been accepted."""
        copies = (
            copies_in(host.files, host.layout.copies_in_redis) for host in self.hosts.values()
        )
        return self.in_redis.difference(*copies)

    def units(self):
        return [(n, unit) for n, host in self.hosts.items() for unit in host.systemd.slots.values()]

    def in_memory(self, without=""):
        """Return the place of each session that a JVM has, or may still load."""
        found = {}
        for name, host in self.hosts.items():
            found |= dict.fromkeys(host.shared_sessions(), (name, "both"))
        for name, unit in self.units():
            files, folder = self.hosts[name].files, unit.sessions_folder
            # A damaged session counts as a new one once it is loaded.
            paths = (f"{folder}/{each}" for each in files.names(folder) if each != without)
            saved = (sessions_in(files, path) & self._alive for path in paths)
            for session in set(unit.jvm.held_sessions if unit.jvm else ()).union(*saved):
                found[session] = (name, unit.name)
        return found

    @contextmanager
    def locked(self, run):
        """Take the deploy lock, also from a dead run. After an exception, it stays behind."""
        self.live_run = run
        try:
            self._renew()
            yield
            for host in self.hosts.values():
                host.files.remove(host.layout.lock_file)
        finally:
            self.live_run, self._silence = "", self.clock.now() + SILENCE_SECONDS

    def _renew(self):
        for host in self.hosts.values() if self.live_run else ():
            host.renew_lock(self.live_run)

    def _tick(self):
        self._renew()
        self._expire_copies()
        for _, unit in self.units():
            unit.tick()
        self.check()
        for host in self.hosts.values():
            forwarding = self._forwarding.intersection(host.systemd.jvms())
            slots = [unit for unit in host.systemd.slots.values() if unit.jvm in forwarding]
            host.supervise()
            assert all(unit.jvm or unit.due for unit in slots), "forwarded requests are cut off"

    def _expire_copies(self):
        for host in self.hosts.values():
            written = host.files.status(path := host.layout.copies_in_redis)
            if written and self.clock.now() - written.modified >= SESSION_SECONDS:
                self.in_redis.difference_update(copies_in(host.files, path))
                self._of_redis &= self.in_redis | self._exported()

    @contextmanager
    def slow_uploads(self):
        """Let every visitor begin an upload, which may end at any moment in this block."""
        workers = {lb: lb.worker() for lb in self.lbs}
        self._uploads = {session: workers[each.lb] for session, each in self.visitors.items()}
        try:
            yield
        finally:
            self._uploads = {}

    def wait(self, seconds=60):
        """Let time pass: second by second while something happens, and otherwise in leaps."""
        end = self.clock.now() + seconds
        while (now := self.clock.now()) < end:
            moments = {self._silence, *(each.until for lb in self.lbs for each in lb.backends)}
            ahead = [each - 1 - now for each in moments if now <= each + STOP_SECONDS]
            is_busy = any(unit.due for _, unit in self.units())
            # A run that has failed and released its lock leaves such a slot to the supervisor.
            is_busy |= any(host.has_suspended_slot() for host in self.hosts.values())
            self.clock.sleep(1 if is_busy else min([end - now, LONGEST_LEAP, *ahead]))

    @contextmanager
    def accident(self, name):
        """Excuse what happens to a server's sessions in this block, and its absence after it."""
        self.recovering.add(name)
        yield
        # Tomcat's own file isn't loaded, unless the agent has taken it over.
        gone = self._alive - self.in_memory(without="SESSIONS.ser").keys()
        # An offer has current copies, which the receiver serves if the run goes on.
        offered = self.hosts[name].shared_sessions(("rehearse",))
        self._ended |= gone - offered - self.in_redis - self._exported()
        self._alive -= gone
        self._only_copied |= gone & (self.in_redis - self._served_from_redis())

    def expire_sessions(self, jvm):
        self._alive -= jvm.sessions
        self._ended |= jvm.sessions
        self.expired |= jvm.sessions
        jvm.expire_sessions()
        self._share_changes()

    def _share_changes(self):
        for _, unit in self.units():
            if unit.jvm:
                unit.jvm.follow_handover()

    def _jvm_at(self, address):
        name, _, port = address.partition(":")
        return self.hosts[name].systemd.at(int(port))

    def _look(self):
        # All hosts have the same lock.
        host = next(iter(self.hosts.values()))
        run_is_alive = cache(lambda run: is_alive(host.machine, host.layout.lock_file, run))
        moment = HoldContext(self.clock.now(), cache(self._jvm_at), run_is_alive)
        for lb in self.lbs:
            lb.look(moment._replace(is_open=lambda address: bool(moment.is_open(address))))

    def arrive(self, is_saveable=True):
        self._look()
        for lb in filter(lambda lb: lb.backends, self.lbs):
            for address in sorted(self._open_to(Browser(lb))):
                # A known limit: an attribute that can't be serialized appears in a handover.
                self._log_in(Browser(lb), address, is_saveable or self._jvm_at(address).is_sharing)
        self._alive = set(self.in_memory())

    def log_in(self, jvm, is_saveable):
        """Let one visitor begin a session on a JVM, even in a handover."""
        browser = Browser(self.lbs[0])
        (address,) = (each for each in self._open_to(browser) if self._jvm_at(each) is jvm)
        self._log_in(browser, address, is_saveable)
        self._alive = set(self.in_memory())

    def log_in_again(self):
        """Let the visitors whose sessions have ended return with their old cookies."""
        self.check()
        browsers, self._logged_out = self._logged_out, []
        for number, browser in enumerate(browsers):
            if addresses := sorted(self._open_to(browser) & self._open_to(Browser(browser.lb))):
                self._log_in(browser, addresses[number % len(addresses)])
        self._alive = set(self.in_memory())

    def _open_to(self, browser):
        return browser.lb.addresses(browser.lb.slots_for(browser.header)) - {HELD}

    def _log_in(self, browser, address, is_saveable=True):
        jvm, lb = self._jvm_at(address), browser.lb
        backend = next(each for each in lb.backends if each.address == address)
        is_known = backend.profile == jvm.profile and jvm.id in ("", backend.id)
        # A known limit: a run has died between a change of the store and nginx's reload.
        if jvm.is_leaving or (not is_known and backend.prefixes != jvm.prefixes):
            return
        if jvm.app.signs_cookies and jvm.profile == "sticky" and not self.needs_sessions:
            browser.receive(lb.set_cookie_headers(browser, address, "TOKEN_SESSION", "signed"))
            self.signed_in[lb, backend.id] = browser
            return
        number = next(self.numbers)
        prefix = jvm.prefixes[number * 7 // 3 % len(jvm.prefixes)]
        session = Session(number, jvm.id, is_saveable, prefix)
        (jvm.begin if jvm.profile == "sticky" else self.in_redis.add)(session)
        browser.receive(lb.set_cookie_headers(browser, address, jvm.cookie, session.cookie_value))
        self.visitors[session] = browser
        self._share_changes()

    def check(self):
        places = self.in_memory()
        assert not (places.keys() | self._served_from_redis()) & self._ended, (
            "a session has returned"
        )
        in_jvms = {each for _, unit in self.units() if unit.jvm for each in unit.jvm.sessions}
        assert not in_jvms & self._served_from_redis(), "a session is in memory and in Redis"
        of_redis = self.in_redis | self._exported()
        vanished = (self._of_redis - of_redis - places.keys()) & self.visitors.keys()
        self._only_copied -= self._served_from_redis()
        vanished -= self._only_copied
        assert not vanished or "in Redis" in self.doomed or self.recovering, "lost on its way"
        self._of_redis = of_redis
        gone, self._alive = self._alive - places.keys() - of_redis, set(places)
        self._ended |= gone
        # If the only JVM has crashed, it is luck that the folder of a handover is still there.
        gone -= self._orphans
        self._orphans = {
            session
            for name in self.recovering
            if len(read_order(self.hosts[name].files, self.hosts[name].layout).ids) == 1
            for session in self.hosts[name].shared_sessions()
        }
        lost = {"on {} ({})".format(*self._places.get(session, "??")) for session in gone}
        is_counted = len(gone) <= self.spare or lost <= self.given_up
        assert is_counted, "sessions end that the plan has not counted"
        self.spare, self._places = max(self.spare - len(gone), 0), places
        self.recovering &= {
            name for name, unit in self.units() if unit.due or self.hosts[name].has_suspended_slot()
        }
        self._look()
        self._forwarding = set()
        addresses_of, of_uploads, reach = cache(Balancer.addresses), {}, cache(self._reach)
        for lb in filter(lambda lb: lb.backends, self.lbs):
            self._reach(addresses_of(lb, lb.slots_for("")), None)
        for browser in self.signed_in.values():
            self._reach(addresses_of(browser.lb, browser.lb.slots_for(browser.header)), None)
        for session, browser in list(self.visitors.items()):
            slots = browser.lb.slots_for(browser.header)
            addresses = addresses_of(browser.lb, slots)
            worker = self._uploads.get(session)
            if addresses and worker and worker.backends != browser.lb.backends:
                route = (worker, worker.slots_for(browser.header), slots)
                if route not in of_uploads:
                    of_uploads[route] = worker.addresses_after_upload(browser.header)
                addresses = addresses | of_uploads[route]
            if (jvms := reach(frozenset(addresses), session.slot_id)) is not None:
                self._check_session(session, jvms, places.get(session))

    def jvms_for(self, browser):
        """Send a browser's next request, and return the JVMs that may get it."""
        self._look()
        addresses = self._open_to(browser)
        for address in addresses:
            name, _, port = address.partition(":")
            self.hosts[name].kernel.note_request(int(port))
        return set(map(self._jvm_at, addresses))

    def _reach(self, addresses, slot_id):
        """Return the JVMs that may get a request; None if it can only wait.

        `slot_id` is "" for a session that began in Redis, and None without a session.
        """
        assert addresses or self.recovering, "nginx has nowhere to send a request"
        jvms = []
        for address in addresses - {HELD}:
            name, jvm = address.partition(":")[0], self._jvm_at(address)
            is_checked = jvm not in self.unchecked and (name, jvm.release) in self.passed
            assert is_checked, "a visitor meets a candidate"
            jvms.append(jvm)
            if (slot_id is not None and jvm.sessions) or (
                slot_id == jvm.id == "" and self.in_redis
            ):
                self.hosts[name].kernel.note_request(jvm.port)
        return None if addresses == {HELD} else jvms

    def _note_forwarded(self, jvms):
        self._forwarding |= {jvm for jvm in jvms if jvm.forwards_to_redis}
        for host in self.hosts.values():
            running = host.systemd.jvms()
            for jvm in running if set(running) & set(jvms) else ():
                if jvm.profile == "clustered" or jvm in jvms:
                    host.kernel.note_request(jvm.port)

    def _exported(self):
        """Return the sessions that a revert would put back into Redis."""
        return set().union(*map(self._exported_by, self.hosts.values()))

    def _exported_by(self, host):
        folder = host.layout.shared_sessions
        names = (each for each in host.files.names(folder) if each.startswith("exported-"))
        return set().union(*(sessions_in(host.files, f"{folder}/{each}") for each in names))

    def _check_session(self, session, jvms, place):
        if session in self.in_redis and not place and session not in self._ended:
            if all(jvm.profile == "clustered" or jvm.forwards_to_redis for jvm in jvms):
                self._note_forwarded(jvms)
                return
            # Otherwise Redis has only a leftover copy of a session that has ended in memory.
            if session in self._served_from_redis():
                assert "in Redis" in self.doomed or self.recovering, "a session in Redis is lost"
                self.in_redis.remove(session)
        elif place:
            if jvms and all(session in jvm.sessions for jvm in jvms):
                return
            name, slot = place
            # In a handover, a crash is no excuse while the other JVM stands by.
            is_covered = session in self.hosts[name].shared_sessions() and any(
                each.host == name and each.state == STANDBY and self._jvm_at(each.address)
                for each in self.visitors[session].lb.backends
            )
            is_excused = name not in self.inventory or (name in self.recovering and not is_covered)
            # A known limit: a server is removed while it moves its sessions into Redis. nginx still
            # routes their visitors to that server after the sessions have left Redis again.
            browser = self.visitors[session]
            removed = {each.id for each in browser.lb.backends if each.state == "removed"}
            is_on_removed = not removed.isdisjoint(browser.lb.slots_for(browser.header))
            is_excused |= is_on_removed and self.is_stranding_announced
            assert f"on {name} ({slot})" in self.doomed or is_excused, "it is cut off"
            if not jvms and name in self.recovering:
                # The visitor gets an error page, keeps the cookie, and comes back.
                return
        self._logged_out.append(self.visitors.pop(session))
