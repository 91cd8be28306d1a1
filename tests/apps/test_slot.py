"""Test the Java library with real versions of Spring Boot and real web servers."""

import subprocess
from shutil import copy
from zipfile import ZipFile

import httpx
import pytest

from lab.topology import PROJECT
from setup.library import COMMITTED, LOADER
from tests.apps.local_app import local_app
from tests.apps.local_slot import SLOT_ID, LocalSlot
from tests.apps.old_boot import notes
from tests.lab.mirror import JAR as MIRROR
from tests.lab.releases import as_war
from tests.lab.rig import JAR_BOOT3
from tests.unit.doubles.loopback_nginx import unused_port

pytestmark = pytest.mark.thorough
EXTRA, EXTRA_CLASS = "kit.extra.Extra", "BOOT-INF/classes/kit/extra/Extra.class"
DEFAULT_BEANS = "[list] {map=1}"
PERSISTENT = "server.servlet.session.persistent"
SHIRO = PROJECT / "tests/apps/logins/target/logins.jar"
OWN_SHIRO_SESSIONS = {"shiro.userNativeSessionManager": True}


@pytest.fixture
def slot(tmp_path):
    return LocalSlot(tmp_path)


def app(folder, boot, properties=""):
    """Return an app for a version of Boot that has the class Extra, and these properties."""
    if boot == "2.7":
        jar = notes(folder, boot)
    else:
        jar = copy(PROJECT / {"3.5": JAR_BOOT3, "4": MIRROR}[boot], folder / f"{boot}.jar")
        with ZipFile(notes(folder, "2.7")) as old, ZipFile(jar, "a") as new:
            new.writestr(EXTRA_CLASS, old.read(EXTRA_CLASS))
    with ZipFile(jar, "a") as archive:
        archive.writestr("BOOT-INF/classes/application.properties", properties)
    return jar


def counts(loaded, live):
    return f"loaded {loaded}", f"live {live}", "expired 0", "saves 1"


@pytest.mark.parametrize("boot", ["2.7", pytest.param("3.5", marks=pytest.mark.sweep), "4"])
def test_only_a_whole_session_of_a_jar_goes_on_in_a_war(slot, tmp_path, boot):
    jar, war = app(tmp_path, boot, f"spring.main.sources={EXTRA}"), tmp_path / "app.war"
    as_war(war, jar=jar)
    with slot.running(jar) as client:
        assert client.get("/extra").text == DEFAULT_BEANS
        session = client.cookies["JSESSIONID"]
        assert session.endswith(f".{SLOT_ID}")
        slot.await_report(*counts(loaded=0, live=1))
        assert slot.inspect()[:2] == ["unsaveable 1", "unchecked 0"]
        # Another visitor's session is serializable.
        path = "/edit/undo" if boot == "3.5" else "/"
        httpx.post(client.base_url.join(path), data={"text": "my cart"})
    assert slot.count == ["saved 1", "ended 1"]
    slot.hand_over()
    with slot.running(war, must_load=1) as client:
        slot.await_report(*counts(loaded=1, live=1))
        assert slot.inspect()[:2] == ["unsaveable 0", "unchecked 0"]
        assert client.get("/extra").text == DEFAULT_BEANS
        assert client.cookies["JSESSIONID"] != session
    assert "session-cluster: cannot" not in slot.log


def test_unpacked_jar_keeps_sessions_whatever_the_app_says_about_saving(slot, tmp_path):
    """A JAR's `false` is meant for development, and each slot has its own folder."""
    jar = app(tmp_path, "4", f"{PERSISTENT}=false")
    extract = ["-Djarmode=tools", "-jar", jar, "extract", "--destination", tmp_path / "unpacked"]
    subprocess.run(["java", *extract], check=True)
    unpacked = tmp_path / "unpacked" / jar.name
    with slot.running(jar, unpacked=unpacked) as client:
        first = client.post("/", data={"text": "my cart"})
    # The kit's settings keep the session's ID out of the URL.
    assert httpx.URL(first.headers["Location"]).path == "/"
    assert slot.count == ["saved 1", "ended 0"]
    slot.hand_over()
    own = {PERSISTENT: True, "server.servlet.session.store-dir": str(tmp_path)}
    with slot.running(jar, must_load=1, unpacked=unpacked, spring_properties=own) as client:
        assert "my cart" in client.get("/").text
    assert slot.count == ["saved 1", "ended 0"]


def test_actuators_own_port_is_no_second_web_server(slot, tmp_path):
    with slot.running(app(tmp_path, "4"), readiness_port=unused_port()) as client:
        slot.await_line("Started Mirror")
        client.post("/", data={"text": "my cart"})
        slot.await_report(*counts(loaded=0, live=1))
    assert slot.log.count("Tomcat started on port") == 2
    assert slot.count == ["saved 1", "ended 0"]


@pytest.mark.sweep
def test_release_that_turns_saving_off_loads_what_was_saved_and_says_so(slot, tmp_path):
    jar = app(tmp_path, "2.7")
    with slot.running(jar) as client:
        client.post("/", data={"text": "my cart"})
    slot.hand_over()
    with slot.running(jar, app_environment={"SERVER_SERVLET_SESSION_PERSISTENT": "off"}) as client:
        assert "my cart" in client.get("/").text
        slot.await_report("loaded 1", "live 1", "expired 0")
    assert not any(slot.sessions.iterdir())


@pytest.mark.sweep
def test_shiro_keeps_a_login_in_tomcats_session_but_hides_its_own(slot):
    with slot.running(SHIRO) as client:
        client.post("/")
    slot.hand_over()
    with slot.running(SHIRO, must_load=1) as client:
        assert client.get("/").text == "User: ada"
    slot.hand_over()
    with (
        pytest.raises(AssertionError, match="This release cannot load the saved"),
        slot.running(SHIRO, must_load=1, spring_properties=OWN_SHIRO_SESSIONS),
    ):
        pass
    with slot.running(SHIRO, spring_properties=OWN_SHIRO_SESSIONS) as client:
        client.post("/")
        assert client.get("/").text == "User: ada"
        slot.await_report("hidden Shiro keeps the sessions", "empty 0")
        slot.await_description(
            "ready 1",
            "protocol 1",
            "server Tomcat",
            "sessions Shiro",
            "cookie JSESSIONID",
            "memoryonly 1",
            "inspects 1",
        )
    assert "sessions is unknown, because Shiro keeps the sessions" in slot.log
    assert not (slot.sessions / "SESSIONS.count").exists()


@pytest.mark.parametrize(("database", "empty"), [("file:{}/data", 1), ("mem:data", 0)])
def test_sessions_in_a_database_are_outside_the_jvm_unless_that_is_in_memory(
    slot, tmp_path, database, empty
):
    own = {
        "spring.datasource.url": f"jdbc:h2:{database.format(tmp_path)}",
        "spring.session.jdbc.initialize-schema": "always",
    }
    with slot.running(notes(tmp_path, "3.1", "jdbc"), spring_properties=own) as client:
        client.post("/", data={"text": "my cart"})
        slot.await_new_reports(3)
        slot.await_report("hidden Spring Session keeps the sessions", f"empty {empty}")


def test_idle_event_stream_does_not_delay_the_shutdown_in_any_profile(tmp_path):
    variables = {"JDK_JAVA_OPTIONS": LOADER, "SPRING_LIFECYCLE_TIMEOUTPERSHUTDOWNPHASE": "60s"}
    with httpx.Client(timeout=60) as client:
        with local_app(tmp_path, MIRROR, environment=variables) as url:
            request = client.build_request("GET", f"{url}/events?count=2&seconds=600")
            stream = client.send(request, stream=True)
        assert stream.read() == b"data: event 1\n\n"
    log = (tmp_path / "app.log").read_text()
    assert "Graceful shutdown complete" in log and "session-cluster:" not in log


def test_app_starts_if_the_loader_finds_no_library(tmp_path):
    loader = copy(COMMITTED / "loader.jar", tmp_path)
    variables = {"JDK_JAVA_OPTIONS": f"-javaagent:{loader}"}
    with local_app(tmp_path, notes(tmp_path, "2.7"), environment=variables):
        assert "session-cluster: cannot load library.jar" in (tmp_path / "app.log").read_text()


@pytest.mark.sweep
def test_undertow_loads_no_sessions_even_if_the_app_saves_them(slot, tmp_path):
    """It would keep the file that it has loaded, and load it again after a logout and a crash."""
    jar, own = notes(tmp_path, "2.7", "undertow"), {PERSISTENT: True}
    with slot.running(jar, spring_properties=own) as client:
        slot.await_report("hidden the app uses UndertowServletWebServerFactory", "empty 1")
        client.post("/", data={"text": "logged in"})
        assert "logged in" in client.get("/").text
        slot.await_report("hidden the app uses UndertowServletWebServerFactory", "empty 0")
    assert any(slot.sessions.iterdir())
    with slot.running(jar, spring_properties=own) as client:
        assert client.get("/").text == "Note: null"


def test_jetty_is_empty_until_a_real_visitor_has_a_session_and_saves_nothing(slot, tmp_path):
    own = {"spring": {"main": {"sources": [EXTRA]}}, "server.servlet.session.cookie.name": "NOTES"}
    with slot.running(notes(tmp_path, "2.7", "jetty"), spring_properties=own) as client:
        client.get("/")
        httpx.get(client.base_url.join("/extra"), headers={"Session-Cluster-Test": "probe"})
        slot.await_new_reports(2)
        slot.await_report("hidden the app uses JettyServletWebServerFactory", "empty 1")
        assert client.get("/extra").text == DEFAULT_BEANS
        slot.await_report("hidden the app uses JettyServletWebServerFactory", "empty 0")
        slot.await_description(
            "ready 1",
            "protocol 1",
            "server Jetty",
            "sessions memory",
            "cookie NOTES",
            "memoryonly 1",
            "actuator :0/actuator",
        )
    assert "Exception" not in slot.log
    assert not any(slot.sessions.iterdir())


def test_other_web_server_refuses_to_start_if_it_must_load_tomcats_sessions(slot, tmp_path):
    starting = slot.running(notes(tmp_path, "2.7", "undertow"), must_load=1)
    with (
        pytest.raises(AssertionError, match="Exception: This release cannot load the saved"),
        starting,
    ):
        pass
