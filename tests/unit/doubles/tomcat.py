"""A JVM with Tomcat and the kit's Java library, as library/README.md describes them."""

import json
from base64 import b64encode
from os.path import dirname
from typing import NamedTuple

START_SECONDS = 2
UNSERIALIZABLE = "stays the class shop.Cart cannot be serialized\n"
SHARED_OBJECT = "stays several sessions share one shop.Queue, and would get copies\n"
NOT_LOADED = "not all saved sessions are back, because the release cannot load the class shop.Cart"
UNFIT = "the shop.Cart in the attribute cart would be altered by storing it in Redis"
REDIS_FAILURE, CLASS_OBSTACLE = "code REDIS_FAILURE\n", "code CLASS_OBSTACLE\n"
SESSION_OBSTACLE = "code SESSION_OBSTACLE\n"
UNLOADABLE = "java.lang.IllegalStateException: This release cannot load the saved sessions"


class Session(NamedTuple):
    """`slot_id` is empty if it began in Redis. One that has lost an attribute is another one."""

    number: int
    slot_id: str
    is_saveable: bool = True
    prefix: str = "0"

    @property
    def id(self):
        return f"{self.prefix}{self.number}.{self.slot_id}"

    @property
    def cookie_value(self):
        if self.slot_id:
            return f"{self.prefix.upper()}{self.number:031X}.{self.slot_id}"
        uuid = f"{self.prefix}{self.number:07x}-0000-4000-8000-000000000000"
        return b64encode(uuid.encode()).decode()

    def after_saving(self):
        return self if self.is_saveable else self._replace(number=-self.number, is_saveable=True)


class App(NamedTuple):
    """How a release behaves."""

    starts: bool = True
    loads_library: bool = True
    loads_sessions: bool = True
    saves_sessions: bool = True
    hides_sessions: bool = False
    # Its logins are in a cookie of its own, although it can use Tomcat's sessions too.
    signs_cookies: bool = False
    # It runs without the library, and reports in one line.
    is_of_earlier_kit: bool = False
    # It has the library of 0.5.0, which reports its abilities but no protocol.
    is_outdated: bool = False
    # Its state outside the sessions would not move.
    keeps_tokens: bool = False
    answers_questions: bool = True
    knows_handover: bool = True
    # With its sessions in Redis: it has Spring Session, and its serializer can keep them.
    takes_sessions: bool = True
    suits_redis: bool = True
    uses_java_serialization: bool = True
    # Its sessions share an object, so they can't move, but Redis could store them.
    shares_an_object: bool = False
    cookie: str = "JSESSIONID"
    broken_hook: str = ""
    # Its line in the report of the drops of the schema.
    drop: str = ""


class Redis:
    """It has room for this many more moving sessions; one that `is_lost` deletes none either."""

    def __init__(self):
        self.sessions, self.room, self.is_lost = set(), float("inf"), False
        self.starts, self.evicted_keys = 1, 0

    def save(self, sessions):
        """Return those that fit."""
        sessions = sorted(sessions)
        saved = set(sessions[: min(self.room, len(sessions))])
        self.room -= len(saved)
        self.sessions |= saved
        return saved

    def release(self, sessions):
        """Return those that it deletes before it is lost."""
        sessions = sorted(sessions)
        deleted = set(sessions[: self.room] if self.is_lost else sessions)
        self.room -= len(deleted) * self.is_lost
        self.sessions -= deleted
        return deleted


def sessions_in(files, path):
    content = files.read_untrusted(path, 1_000_000)
    return {Session(*each) for each in json.loads(content)} if content[:1] == b"[" else set()


def copies_in(files, path):
    return {Session(*each) for each in json.loads(files.line(path).partition(" ")[2] or "[]")}


class Jvm:
    def __init__(self, files, process, release, app, environment, log, systemd):
        self._files, self._log, self._systemd = files, log, systemd
        self._redis, self._attempt = systemd.redis, None
        self.process, self.release, self.app, self.environment = process, release, app, environment
        self.port = int(environment["SERVER_PORT"])
        self.profile = "sticky" if "SESSION_CLUSTER_EXCLUDE" in environment else "clustered"
        has_library = "-javaagent:" in environment.get("JDK_JAVA_OPTIONS", "")
        self._variables = environment if has_library and app.loads_library else {}
        self.id = self._variables.get("SLOT_ID", "")
        self._folder = self._variables.get("SERVER_SERVLET_SESSION_STOREDIR")
        self.sessions, self._loaded, self._expired = set(), 0, 0
        self.listens, self.oom_score, self.inspections = False, 0, 0
        self.busy_sessions = 0
        # For each of the next probes: how many seconds pass before the JVM responds.
        self.silences = []
        self.test_sessions, self._answered, self._shared = 0, [], None

    def finish_start(self, is_port_free):
        """Return whether it goes on running."""
        if drop := self.app.drop:
            if {"*", drop.split()[0]}.isdisjoint(self._variables["SLOT_ACCEPTED"].split(",")):
                self._log(f"session-cluster: refuses to start: {drop}")
                return False
            self._files.write(f"{self._variables['SLOT_RUNTIME']}/drops", f"{drop}\n")
        if self._folder:
            if self.app.loads_sessions:
                self.sessions = sessions_in(self._files, f"{self._folder}/SESSIONS.ser")
            elif self._files.exists(f"{self._folder}/SESSIONS.ser"):
                self._log(f"session-cluster: {NOT_LOADED}\x1b[2J")
            self._files.remove(f"{self._folder}/SESSIONS.ser", f"{self._folder}/SESSIONS.count")
        self._loaded = len(self.sessions)
        counted = 0 if self.app.hides_sessions else self._loaded
        if counted < int(self._variables.get("SLOT_MUST_LOAD", 0)):
            self._log(UNLOADABLE)
        elif not is_port_free:
            self._log(f"Web server failed to start. Port {self.port} was already in use.")
        elif self.app.starts:
            self._report()
            self._describe()
            self.listens = True
            self.follow_handover()
        return self.listens

    def answers_within(self, seconds):
        return not self.silences or self.silences.pop(0) <= seconds

    @property
    def cookie(self):
        return "SESSION" if self.profile == "clustered" else self.app.cookie

    @property
    def is_sharing(self):
        return bool(self._shared)

    @property
    def held_sessions(self):
        return self.sessions - self._forwarded(self.sessions) if self._shared else self.sessions

    def begin(self, session):
        self._set(self.sessions | {session})

    def expire_sessions(self):
        self._expired += len(self.sessions)
        self._set(set())

    def _set(self, sessions):
        self.sessions = sessions
        if self._shared:
            self._files.write(self._shared, json.dumps(list(sessions)))
        self._report()

    def follow_handover(self):
        """Answer the agent's order. One file stands for the folder's file per session."""
        order = self._files.line(self._variables.get("SLOT_HANDOVER", "/none")).split()
        self._shared = None
        if not (self.listens and self.id in order[2:]):
            return
        assert not self.app.is_outdated, "an outdated JVM gets an order"
        phase, name, receiver, *_ = order
        folder = f"{self._variables['SLOT_SHARED']}/{name}"
        path, answer = f"{folder}/sessions", ""
        stored = sessions_in(self._files, path)
        if phase == "copy":
            self._files.write(path, json.dumps(list(stored | self.sessions)))
            if self._unsaveable() and receiver != self.id:
                answer = UNSERIALIZABLE + SESSION_OBSTACLE
        elif phase == "rehearse":
            if receiver == self.id and stored - self.sessions and not self.app.loads_sessions:
                answer = "stays the release cannot load the class shop.Cart\n" + SESSION_OBSTACLE
        elif self._files.exists(folder):
            self._set(stored)
            self._shared = path if phase in ("share", "leave") else None
            if phase == "leave":
                answer = f"staying {self.busy_sessions}\n"
            if phase == "take":
                self._files.remove(folder)
                self._set(stored - self._forwarded(stored))
                answer = f"kept {len(self.sessions)}\nlost {len(stored - self.sessions)}\n"
        if order != self._answered or phase == "leave":
            self._answered = order
            answers = f"{self._variables['SLOT_REPORT']}.handover"
            self._files.write(answers, f"{phase} {name}\n{answer}")

    def _forwarded(self, sessions):
        """Return the sessions that it serves in a handover only by forwarding their requests."""
        foreign = (each for each in sessions if each.slot_id != self.id)
        return {each for each in foreign if not (each.is_saveable and self.app.loads_sessions)}

    @property
    def _takes_sessions(self):
        return self.profile == "clustered" and self.app.takes_sessions

    @property
    def _copies(self):
        return f"{self._variables['SLOT_SHARED']}/copies"

    @property
    def _undo_file(self):
        return f"{self._variables['SLOT_SHARED']}/exported-{self._variables['SLOT_OWN_ID']}"

    @property
    def prefixes(self):
        """The characters with which the IDs of its new sessions may begin."""
        assigned = self._files.line(f"{self._variables.get('SLOT_MOVE', '/none')}.prefixes")
        return assigned if assigned and self._takes_sessions else "0123456789abcdef"

    def _listed_sessions(self):
        ids = self._files.text(f"{self._variables['SLOT_MOVE']}.ids").split()
        return {each for each in self._redis.sessions if each.id in ids}

    def _take(self, exporter):
        listed = self._listed_sessions()
        if listed and not (exporter and exporter._takes_sessions):
            return set(), "the slot that uses Redis does not answer"
        loadable = {each for each in listed if each.is_saveable and self.app.loads_sessions}
        taken = self._redis.release(loadable)
        self._set(self.sessions | taken)
        if taken != loadable:
            return taken, "Redis has failed"
        return taken, "" if taken == listed else "a class has changed"

    def _export(self):
        listed, folder = self._listed_sessions(), dirname(self._variables["SLOT_SAVED"])
        fit = {each for each in listed if each.is_saveable}
        self._files.write(self._undo_file, json.dumps(list(fit)))
        result = f"stays Redis has failed\n{REDIS_FAILURE}"
        if self._redis.release(fit) == fit:
            self._files.write(f"{folder}/SESSIONS.ser", json.dumps(list(fit)))
            result = f"saved {len(listed)}\n" + (UNSERIALIZABLE + CLASS_OBSTACLE) * (fit != listed)
        self._files.write(f"{folder}/SESSIONS.count", result)

    def _describe(self):
        if not (folder := self._variables.get("SLOT_RUNTIME")):
            return
        lines = f"ready 1\nserver Tomcat\nsessions memory\ncookie {self.cookie}\n"
        is_current = not (self.app.is_of_earlier_kit or self.app.is_outdated)
        lines += "protocol 1\n" * is_current
        if self._takes_sessions:
            lines += "takes 1\n" if self.app.knows_handover else ""
            lines += "javaserializer 1\n" * self.app.uses_java_serialization
            self._redis.sessions |= sessions_in(self._files, self._undo_file)
            self._files.remove(self._undo_file)
        elif self.profile == "sticky":
            lines += "imports 1\n" * self.app.saves_sessions
            lines += "inspects 1\n" * is_current
            lines += "memoryonly 1\n" * (not self.app.takes_sessions)
        if self.app.broken_hook:
            lines += f"broken {self.app.broken_hook}\n"
        owner = self._files.line(f"{self._copies}").partition(" ")[0]
        if self._takes_sessions and owner not in ("", self._variables["SLOT_OWN_ID"]):
            self._delete_copies()
            if self._files.exists(self._copies):
                # The failed deletion has broken the library's hook for moves.
                lines = lines.replace("takes 1\n", "")
        self._files.write(f"{folder}/app", lines)

    def _delete_copies(self):
        if not self._redis.is_lost:
            self._redis.sessions -= copies_in(self._files, self._copies)
            self._files.remove(self._copies)

    def _move_order(self):
        """Return the phase, the attempt and the receiver of an order for this JVM."""
        words = self._files.line(self._variables.get("SLOT_MOVE", "/none")).split()
        if not (self.listens and words and words[2] == self._variables["SLOT_OWN_ID"]):
            return None, None, None
        assert not self.app.is_outdated, "an outdated JVM gets an order"
        return words[0], words[1], self._systemd.at(int(words[3]))

    @property
    def forwards_to_redis(self):
        phase, _, receiver = self._move_order()
        return bool(phase) and (receiver is None or receiver.profile == "clustered")

    @property
    def is_leaving(self):
        return self._move_order()[0] == "move"

    def follow_move(self):
        phase, attempt, receiver = self._move_order()
        if phase in (None, "save") or (attempt == self._attempt and phase not in ("move", "take")):
            return
        self._attempt, moved, reason = attempt, set(), ""
        if phase in ("load", "salvage"):
            saved = sessions_in(self._files, self._variables["SLOT_SAVED"])
            if phase == "salvage" and not self.app.suits_redis:
                saved = {each for each in saved if not each.slot_id}
            moved, reason = self._load(saved)
        elif phase == "test":
            reason = "" if self.app.suits_redis else UNFIT
        elif phase == "take":
            moved, reason = self._take(receiver)
        elif phase == "follow":
            pass
        elif self.sessions and not (receiver and receiver._takes_sessions):
            reason = "the new slot does not answer"
        elif self.sessions and not receiver.app.suits_redis:
            reason = UNFIT
        elif phase == "move":
            moved = self._redis.save(each for each in self.sessions if each.is_saveable)
            self._expired += len(moved)
            self._set(self.sessions - moved)
            if self.sessions:
                is_full = any(each.is_saveable for each in self.sessions)
                reason = "Redis is full" if is_full else "the class shop.Cart cannot be serialized"
        if reason == UNFIT:
            unfit = f"{receiver._variables['SLOT_RUNTIME']}/unfit"
            self._files.write(unfit, f"{attempt}\nunfit {UNFIT}\n")
        staying = len(self.sessions) if phase == "move" else 0
        answer = f"{attempt}\nmoved {len(moved)}\nstaying {staying}\nstays {reason}\n"
        answer += REDIS_FAILURE * reason.startswith("Redis ")
        path = f"{self._variables['SLOT_RUNTIME']}/move"
        if moved or not self._files.text(path).startswith(f"{attempt}\n"):
            self._files.write(path, answer)

    def _load(self, saved):
        if not self.app.suits_redis and any(each.slot_id for each in saved):
            return set(), UNFIT
        owner = self._variables["SLOT_OWN_ID"]
        self._files.write(self._copies, f"{owner} {json.dumps(list(saved))}")
        if self._redis.save(saved) == saved:
            return saved, ""
        self._delete_copies()
        return set(), "Redis is full"

    def answer_question(self):
        folder = self._variables.get("SLOT_RUNTIME")
        if (question := self._files.line(f"{folder}.inspect")) and self.app.answers_questions:
            assert not self.app.is_outdated, "an outdated JVM gets an order"
            self.inspections += 1
            count = len(self._unsaveable())
            result = f"unsaveable {count}\nunchecked 0\n{UNSERIALIZABLE if count else ''}"
            if self.app.shares_an_object and not count:
                result = f"unsaveable {len(self.sessions)}\nunchecked 0\n{SHARED_OBJECT}"
            if question.endswith(" redis"):
                result += f"tested {len(self.sessions)}\n"
                result += UNSERIALIZABLE.replace("stays", "unfit") if count else ""
            self._files.write(f"{folder}/inspection", f"{question}\n{result}")

    def tick(self):
        self.follow_handover()
        self.follow_move()
        # The library does that for any number, but the report's time matters only for none.
        if self.listens and not self.sessions:
            self._report()

    def shut_down(self):
        if self._move_order()[0] == "save":
            self._export()
        if self._shared:
            self.sessions = set()
        if not (self.listens and self._folder and self.app.saves_sessions):
            return
        ended = self._unsaveable()
        saved = self.sessions.difference(ended)
        if self.app.is_of_earlier_kit:
            saved = {each.after_saving() for each in self.sessions}
            for each in ended:
                self._log(f"Cannot serialize session attribute [cart] for session [{each.number}]")
        elif not self.app.hides_sessions:
            count = f"saved {len(saved)}\nended {len(ended)}\n"
            self._files.write(f"{self._folder}/SESSIONS.count", count)
        if saved:
            self._files.write(f"{self._folder}/SESSIONS.ser", json.dumps(sorted(saved)))

    def _unsaveable(self):
        return [each for each in self.held_sessions if not each.is_saveable]

    def _report(self):
        app, live, unsaveable = (
            self.app,
            len(self.sessions) + self.test_sessions,
            len(self._unsaveable()),
        )
        report = f"loaded {self._loaded}\nlive {live}\nexpired {self._expired}\n"
        if app.hides_sessions:
            report = "hidden the app has its own session repository\nempty 0\n"
        elif app.signs_cookies and not (live or self._expired):
            report = "hidden the app sets a session cookie that is not Tomcat's\nempty 1\n"
            report += "visitors 0\nhandover 2\n"
        elif app.is_of_earlier_kit:
            saves = str(app.saves_sessions).lower()
            report = f"{self._loaded} {live} {self._expired} {unsaveable} {saves}\n"
        elif app.saves_sessions:
            report += f"saves 1\nvisitors {len(self.sessions)}\n"
            if app.knows_handover:
                report += "stays of its state\n" if app.keeps_tokens else "handover 2\ngives 1\n"
        if path := self._variables.get("SLOT_REPORT"):
            self._files.remove(path)
            self._files.write(path, report)
