"""A model of app servers and load balancers: what slot.sh, supervisor.sh and nginx do."""

from dataclasses import dataclass, field, replace

from session_cluster.rollout.site import Server, Slot


@dataclass(eq=False)
class Session:
    """`slot_id` is empty for a session in Redis."""

    slot_id: str
    is_saveable: bool = True


@dataclass
class Unit:
    checked: Slot | None = None
    candidate: Slot | None = None
    is_suspended: bool = False
    runs: bool = False
    sessions: set = field(default_factory=set)
    saved: set = field(default_factory=set)

    @property
    def process(self):
        return (self.candidate or self.checked) if self.runs else None

    def suspend(self):
        assert not self.is_suspended
        self.saved = {each for each in self.sessions if each.is_saveable}
        self.is_suspended, self.runs, self.sessions = True, False, set()

    def revert(self):
        if self.is_suspended:
            self.candidate, self.is_suspended, self.runs = None, False, bool(self.checked)
            self.sessions, self.saved = self.saved, set()

    def crash(self):
        self.runs, self.sessions = False, set()


class Host:
    def __init__(self, name, obstacle="", drawback=""):
        self.name, self.obstacle, self.drawback = name, obstacle, drawback
        self.units, self.active = {"blue": Unit(), "green": Unit()}, None

    def report(self):
        def slot(name, unit):
            if not unit.checked:
                return Slot(self.name, name, is_suspended=unit.is_suspended)
            return replace(
                unit.checked,
                state="active" if name == self.active else "draining",
                runs=unit.runs,
                answers=unit.runs,
                is_suspended=unit.is_suspended,
                sessions=len(unit.sessions),
                unsaveable=sum(not each.is_saveable for each in unit.sessions),
            )

        slots = tuple(slot(*each) for each in self.units.items())
        return Server(self.name, self.name, slots, self.obstacle, self.drawback)

    def at(self, port):
        return next((u for u in self.units.values() if u.process and u.process.port == port), None)

    def act(self, action, slot):
        """Return whether the action succeeds."""
        unit = self.units[slot.name]
        if action == "suspend" or (action == "start" and not unit.is_suspended):
            unit.suspend()
        if action == "start":
            assert not self.at(slot.port), "the port is in use"
            unit.candidate, unit.runs = slot, True
            if unit.checked and unit.checked.id == slot.id:
                unit.sessions = set(unit.saved)
            assert not (self.obstacle and all(each.runs for each in self.units.values()))
        elif action == "accept" and unit.runs:
            self.units[slot.name] = Unit(unit.process, runs=True, sessions=unit.sessions)
            if slot.state == "active":
                self.active = slot.name
                for each in self.units.values():
                    each.checked = each.checked and replace(each.checked, until=0)
        elif action == "revert":
            unit.revert()
        elif action == "drain" and unit.checked:
            unit.checked = replace(unit.checked, until=slot.until)
        elif action == "stop":
            assert slot.name != self.active
            self.units[slot.name] = Unit()
        return unit.runs or action not in ("probe", "check", "accept", "watch")

    def supervise(self, now):
        """Do what systemd and the supervisor do while no run is alive."""
        for name, unit in self.units.items():
            unit.revert()
            unit.runs = bool(unit.checked)
            if name == self.active or not unit.checked or not unit.checked.until:
                continue
            is_standby = unit.checked.store == "clustered" == self.units[self.active].checked.store
            if is_standby or (unit.checked.store == "sticky" and not unit.sessions):
                self.units[name] = Unit()
            elif unit.checked.until <= now and all(each.is_saveable for each in unit.sessions):
                unit.checked = replace(
                    unit.checked, revision=self.units[self.active].checked.revision
                )


HELD = "held"


def destinations(backends, hosts, session, now, is_holding):
    """Return the units that a load balancer may choose for a session, or HELD."""
    known = [each for each in backends if each.state != "removed" or now <= each.until]
    own = [
        each
        for each in known
        if session
        and (each.id == session.slot_id if session.slot_id else each.store == "clustered")
        if session.slot_id or each.state != "out"
    ]
    for choice in (own, [each for each in known if each.state == "active"]):
        free = [each for each in choice if not (each.held_by and is_holding)]
        units = [hosts[each.host].at(int(each.address.split(":")[1])) for each in free]
        if any(units):
            return list(filter(None, units))
        if len(free) < len(choice):
            return HELD
    return []
