"""With a later version of a framework, a hook of the library either works or is reported.

The later version is imitated by renaming something private in the framework's JAR.
"""

import io
from zipfile import ZipFile

import httpx
import pytest

from lab.counting import counter_jar
from roles.agent.slots.description import broken_hooks_in
from roles.profile import Profile
from tests.apps.local_check import NOTES, check, failed_stages
from tests.apps.local_swap import NEW_ID, local_swap
from tests.apps.old_boot import notes

pytestmark = pytest.mark.thorough
# The JAR, the old name, and a new name of the same length.
WRAPPER = ("spring-session-core", "RepositoryRequestWrapper", "RepositoryRequestAdapter")
DELTA = ("spring-session-data-redis", "delta", "gamma")
CACHED = ("spring-session-data-redis", "cached", "stored")


def with_renamed(app, file, library, old, new):
    def renamed(jar):
        result = io.BytesIO()
        with ZipFile(io.BytesIO(jar)) as before, ZipFile(result, "w") as after:
            for name in before.namelist():
                content = before.read(name).replace(old.encode(), new.encode())
                after.writestr(name.replace(old, new), content)
        return result.getvalue()

    with ZipFile(app) as before, ZipFile(file, "w") as after:
        for name in before.namelist():
            is_target = name.startswith(f"BOOT-INF/lib/{library}")
            after.writestr(name, renamed(before.read(name)) if is_target else before.read(name))
    return file


@pytest.mark.parametrize(
    ("change", "broken", "cart"),
    [
        pytest.param(WRAPPER, [], "[tea, milk]", id="the request's class", marks=pytest.mark.sweep),
        pytest.param(DELTA, ["repository", "move"], "[tea]", id="the pending writes"),
    ],
)
def test_hook_works_or_is_reported(tmp_path, change, broken, cart):
    jar = with_renamed(counter_jar("4"), tmp_path / "later.jar", *change)
    with (
        local_swap(tmp_path, jar) as (site, _),
        site.running(Profile.CLUSTERED, NEW_ID) as url,
        httpx.Client(base_url=url, timeout=60) as client,
    ):
        description = site.description()
        assert broken_hooks_in(description) == broken
        assert ("takes 1" in description) == (not broken)
        assert site.redis.ask("dbsize") == "0"
        for item in ("tea", "milk"):
            client.get("/cart/add", params={"item": item})
        assert client.get("/cart/show").text == cart


@pytest.mark.sweep
def test_check_passes_the_oldest_spring_boot_but_says_what_a_broken_hook_loses(tmp_path):
    jar = with_renamed(notes(tmp_path, "2.7", "redis"), tmp_path / "later.jar", *CACHED)
    report = check(jar, NOTES)
    assert report["passed"] and not failed_stages(report)
    ((severity, kind, problem),) = [
        (each["severity"], each["kind"], each["problem"]) for each in report["findings"]
    ]
    assert (severity, kind) == ("warning", "library") and "a swap can't move sessions" in problem
