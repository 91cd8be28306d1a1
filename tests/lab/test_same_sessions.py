"""The same visitors use an app without the kit, and through its releases, rollbacks and restarts.

Their responses and the app's side effects must be equal, unless a run has counted them as ended.
"""

from contextlib import closing, contextmanager
from difflib import unified_diff

import pytest

from lab.counting import BOOT_VERSIONS
from lab.topology import PROJECT
from tests.apps.local_app import local_app
from tests.lab.habit_sites import Deployed, Undisturbed
from tests.lab.habit_visitors import OpenRequests
from tests.lab.rig import APP, WORKER, Rig

# The page that leaves an obstacle in the session, its name and remedy, and the sessions it takes.
OBSTACLES = {
    "note": (r"kit\.habits\.Note\.text.*readObject", 1),
    "upload": (r"kit\.habits\.Upload\.rows.*Make it Serializable", 1),
    "product": (r"kit\.habits\.Product.*Keep its ID", 2),
    "customer": (r"kit\.habits\.Customer\.addresses.*Load it before", 1),
}
ENDINGS = ["ends: @PreDestroy", "ends: sessionDestroyed", "ends: valueUnbound"]


def browse(*visitors):
    for visitor in visitors:
        visitor.browse()


def log_out(*visitors):
    for visitor in visitors:
        visitor.log_out()


@contextmanager
def idle_stream(site, visitor):
    with closing(visitor.open_stream("idle")) as stream:
        yield
        site.expect_end_of(stream)


def move_sessions(site, regulars):
    """A release, a rollback and a restart move everybody, some with open requests."""
    busy = [site.visitor(name) for name in ("payer", "poller", "listener")]
    everybody = [*regulars, *busy]

    def go_on(edition):
        site.expect_one_jvm()
        site.expect(**{edition: everybody})
        browse(*everybody)
        for visitor in busy:
            visitor.ask("GET /account")

    # These requests end during the watch, or on a busy machine after it.
    requests = OpenRequests(site, "tea", *busy)
    with site.after_cutover(lambda: site.release("b", "watch_seconds=10"), regulars[0]):
        requests.use_other_tabs()
        browse(*regulars)
        requests.finish()
        browse(*everybody)
    site.expect(counts=[(5 - late, late, 0) for late in range(4)])
    go_on("b")

    # These outlast the run.
    requests = OpenRequests(site, "cake", *busy)
    with idle_stream(site, regulars[1]):
        site.roll_back()
    site.expect(counts=[(2, 3, 0)], a=regulars, b=busy)
    requests.use_other_tabs()
    browse(*regulars)
    requests.finish()
    go_on("a")

    site.release("c", "restarts=in_place")
    site.expect(counts=[(5, 0, 0)])
    go_on("c")
    log_out(*busy)


def visitors_with(site, obstacle, prefix):
    numbers = range(OBSTACLES[obstacle][1])
    return [site.visitor(f"{prefix}-{obstacle}{number}", obstacle) for number in numbers]


def name_obstacles(site):
    """A plan has one reason per slot, so each obstacle gets its own."""
    for obstacle, (name, _) in OBSTACLES.items():
        visitors = visitors_with(site, obstacle, "planned")
        site.plan("d")
        site.expect(f"drains.*{name}")
        browse(*visitors)
        log_out(*visitors)


def keep_obstacles(site, regulars):
    """A release and a rollback leave such sessions alone. Return them after a restart ends them."""
    stuck = [each for obstacle in OBSTACLES for each in visitors_with(site, obstacle, "stuck")]
    site.release("d")
    any_name = "|".join(name for name, _ in OBSTACLES.values())
    site.expect(any_name, counts=[(0, 7, 0)], c=[*regulars, *stuck])
    newcomer = site.visitor("newcomer")
    site.expect(d=[newcomer])
    browse(*regulars, *stuck)

    site.roll_back()
    site.expect(counts=[(1, 0, 0)], c=[*regulars, *stuck, newcomer])
    browse(*regulars, *stuck, newcomer)
    log_out(newcomer)

    site.release("e", "restarts=in_place")
    site.expect("Sessions that end: 5 on app1", counts=[(2, 0, 5)], e=regulars)
    site.expect_fresh_start(stuck)
    browse(*regulars)
    return stuck


def change_class(site, regulars):
    """Neither release can load the other's coupons, so each keeps its visitors."""
    early = site.visitor("early", "coupon")
    site.release("f", changes_coupon=True)
    site.expect(r"kit\.habits\.Coupon", "serialVersionUID", counts=[(0, 3, 0)], e=[early])
    late = site.visitor("late", "coupon")
    browse(*regulars, early, late)

    site.roll_back()
    site.expect(r"kit\.habits\.Coupon", counts=[(0, 1, 0)], e=[*regulars, early], f=[late])
    browse(*regulars, early, late)
    log_out(early, late)


def visit(site):
    """Return the visitors whose sessions a run has counted as ended."""
    regulars = [site.visitor("ann"), site.visitor("ben")]
    move_sessions(site, regulars)
    name_obstacles(site)
    ended = keep_obstacles(site, regulars)
    change_class(site, regulars)
    log_out(*regulars)
    return ended


def record(site, ended):
    """Return each visitor's responses and side effects."""
    lines, effects = [], site.effects()
    for visitor in site.visitors:
        own = [each for each in effects if each.startswith(f"{visitor.name} ")]
        # The callbacks of one logout come in any order.
        endings = sorted(each for each in own if " ends: " in each)
        in_order = iter(endings)
        own = [next(in_order) if each in endings else each for each in own]
        lines += [f"{visitor.name} #{n} {each}" for n, each in enumerate(visitor.seen)]
        # How a counted session ends is not specified.
        unspecified = [*endings, f"{visitor.name} logs out"] if visitor in ended else []
        lines += [each for each in own if each not in unspecified]
    return lines


def reference(jar, folder):
    options = "--server.address=127.0.0.1", "--server.shutdown=immediate"
    app = local_app(folder, jar, *options, environment={"LOGS_DIRECTORY": str(folder)})
    with app as url, Undisturbed(url, folder) as site:
        ended = visit(site)
    lines = record(site, ended)
    # Two equally broken runs would prove nothing.
    answers = {each.partition(": ")[2][:3] for v in site.visitors for each in v.seen if "/" in each}
    assert answers == {"200", "302", "403"}
    assert sum("is charged" in line for line in lines) == 2
    last = [line for line in lines if line.startswith("ann ")][-len(ENDINGS) :]
    assert all(ending in line for ending, line in zip(ENDINGS, last, strict=True)), last
    return lines


@pytest.mark.parametrize("boot", BOOT_VERSIONS)
def test_visitors_get_the_same_as_without_any_event_or_the_run_names_them(boot, tmp_path):
    jar = PROJECT / f"tests/apps/habits/target/{BOOT_VERSIONS[boot]}/habits.jar"
    expected = reference(jar, tmp_path)
    rig = Rig.of(f"session-habits{WORKER}", "bookworm", servers=1)
    with rig.running(), Deployed(rig, jar, tmp_path) as site:
        try:
            site.release("a")
            ended = visit(site)
            # A JVM that stops must not call the listeners again.
            rig.run("app1", f"systemctl stop {APP}@blue {APP}@green")
            found = record(site, ended)
        finally:
            print(*site.surprises, site.app_log(), sep="\n")
    differences = list(unified_diff(expected, found, "no event", "the kit", n=0, lineterm=""))
    if problems := site.surprises + differences:
        pytest.fail("\n".join(problems), pytrace=False)
