"""The app's own properties win over the kit's fallbacks, wherever Spring finds them."""

from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

import httpx
import pytest

from roles.profile import Profile
from tests.apps.counter_visitors import Visitor
from tests.apps.local_swap import ALL_MOVED, NEW_ID, local_swap
from tests.apps.redis_beans import Variants

pytestmark = pytest.mark.thorough
MB = 2**20
MULTIPART = "spring.servlet.multipart"
FORWARDING = {
    "2.7": "server.forward-headers-strategy",
    "4": "server.request.header.forwarded.strategy",
}
REDIS = {"2.7": "spring.redis", "4": "spring.data.redis"}
HEADER_SIZE = {"2.7": "maxHttpHeaderSize", "4": "maxHttpRequestHeaderSize"}
TASKS = "org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration"


@pytest.fixture(scope="module", params=["2.7", "4"])
def variants(request, tmp_path_factory):
    source = Path(__file__).with_name("OwnProperties.java")
    return Variants(tmp_path_factory.mktemp("variants"), request.param, source)


def with_own_properties(variants):
    module = BytesIO()
    with ZipFile(module, "w") as jar:
        lines = (
            f"{MULTIPART}.max-file-size=50MB",
            f"spring.autoconfigure.exclude={TASKS}",
            "spring.session.timeout=2h",
            "server.servlet.session.timeout=8h",
        )
        jar.writestr("storage.properties", "\n".join(lines))
        jar.writestr("storage-default.properties", "edition=default")
    files = {
        "application.properties": "spring.config.import=classpath:storage.properties",
        "late.properties": (
            f"{FORWARDING[variants.boot]}=none\n{REDIS[variants.boot]}.timeout=9s\n"
            "server.servlet.session.cookie.http-only=false"
        ),
        "META-INF/spring.factories": (
            "org.springframework.context.ApplicationListener=kit.counter.Defaults"
        ),
    }
    path = variants.having("Bound", "LateFile", "Defaults")
    with ZipFile(path, "a") as jar:
        jar.writestr("BOOT-INF/lib/storage.jar", module.getvalue())
        for name, text in files.items():
            jar.writestr(f"BOOT-INF/classes/{name}", text)
    return path


def bound(url, prefix, path):
    return httpx.get(f"{url}/bound", params={"prefix": prefix, "path": path}, timeout=60).text


def upload_limits(url):
    sizes = (bound(url, MULTIPART, f"max{kind}Size.toBytes()") for kind in ("File", "Request"))
    return [int(size) / MB for size in sizes]


def cookie_attributes(response):
    return set(response.headers["Set-Cookie"].split("; ")[1:])


def seen_scheme(url):
    return httpx.get(f"{url}/scheme", headers={"X-Forwarded-Proto": "https"}, timeout=60).text


def test_own_values_hold_in_both_profiles_and_through_a_swap(variants, tmp_path):
    with local_swap(tmp_path, with_own_properties(variants)) as (swap, stack):
        swap.start_both(stack)
        for url, same_site in ((swap.old, set()), (swap.new, {"SameSite=Lax"})):
            assert upload_limits(url) == [50, 51]
            assert bound(url, "spring.lifecycle", "timeoutPerShutdownPhase") == "PT7S"
            assert bound(url, "spring.task.scheduling", "pool") == "no bean"
            assert seen_scheme(url) == "http"
            response = httpx.get(f"{url}/timeout", timeout=60)
            assert response.text == "7200"
            # Lax is Spring Session's own default.
            assert cookie_attributes(response) == {"Path=/", *same_site}
        assert bound(swap.old, REDIS[variants.boot], "timeout") == "no bean"
        assert bound(swap.new, REDIS[variants.boot], "timeout") == "PT9S"
        assert bound(swap.new, REDIS[variants.boot], "connectTimeout") == "PT1.3S"
        assert "displaced default\n" in swap.description()
        visitor = Visitor(swap.old, "ada")
        assert ALL_MOVED in swap.give("move")
        assert swap.is_in_redis(visitor) and visitor.ask(swap.new, "/timeout").text == "7200"


def test_app_without_values_gets_the_fallbacks(variants, tmp_path):
    with (
        local_swap(tmp_path, variants.having("Bound", "ForDefault")) as (swap, _),
        swap.running(Profile.STICKY, NEW_ID) as url,
    ):
        assert upload_limits(url) == [10, 11]
        assert bound(url, "spring.lifecycle", "timeoutPerShutdownPhase") == "PT20S"
        assert bound(url, "spring.task.scheduling", "pool.size") == "1"
        assert bound(url, "server", f"{HEADER_SIZE[variants.boot]}.toKilobytes()") == "44"
        assert bound(url, "server", "servlet.session.trackingModes") == "[COOKIE]"
        assert seen_scheme(url) == "https"
        response = httpx.get(f"{url}/timeout", timeout=60)
        assert (response.text, cookie_attributes(response)) == ("1800", {"Path=/", "HttpOnly"})
        assert "displaced default\n" in swap.description()
