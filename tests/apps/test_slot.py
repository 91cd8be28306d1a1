"""Test slot.xml and a slot's variables with real versions of Spring Boot and real web servers."""

from shutil import copy
from zipfile import ZipFile

import pytest

from lab.topology import PROJECT
from tests.apps.local_slot import SLOT_ID, LocalSlot
from tests.apps.old_boot import notes
from tests.lab.mirror import JAR as MIRROR

pytestmark = pytest.mark.thorough
EXTRA, EXTRA_CLASS = "kit.extra.Extra", "BOOT-INF/classes/kit/extra/Extra.class"
DEFAULT_BEANS = "[list] {map=1}"
NESTED_SOURCES = {"spring": {"main": {"sources": [EXTRA]}}}
PERSISTENT = "server.servlet.session.persistent"


@pytest.fixture
def slot(tmp_path):
    return LocalSlot(tmp_path)


def app(folder, boot, properties=""):
    """Return an app for Boot 2.7 or 4 that has the class Extra, and these properties."""
    jar = notes(folder, "2.7")
    if boot == "4":
        with (
            ZipFile(jar) as old,
            ZipFile(jar := copy(PROJECT / MIRROR, folder / "4.jar"), "a") as new,
        ):
            new.writestr(EXTRA_CLASS, old.read(EXTRA_CLASS))
    with ZipFile(jar, "a") as archive:
        archive.writestr("BOOT-INF/classes/application.properties", properties)
    return jar


@pytest.mark.parametrize("boot", ["2.7", "4"])
def test_app_keeps_its_own_sources_default_beans_and_sessions(slot, tmp_path, boot):
    jar = app(tmp_path, boot, f"spring.main.sources={EXTRA}\n{PERSISTENT}=false")
    with slot.running(jar, spring_properties={"shop": {"cart": {"persistent": True}}}) as client:
        client.post("/", data={"text": "my cart"})
        assert client.cookies["JSESSIONID"].endswith(SLOT_ID)
        slot.await_report("0 1 0 0 true")
    slot.hand_over()
    own = {PERSISTENT: True, "server.servlet.session.store-dir": str(tmp_path)}
    options = f"-Dspring.main.sources={EXTRA}"
    with slot.running(jar, must_load=1, spring_properties=own, app_java_opts=options) as client:
        assert "my cart" in client.get("/").text
        assert client.get("/extra").text == DEFAULT_BEANS
        slot.await_report("1 1 0 1 true")
    assert (slot.sessions / "SESSIONS.ser").exists()


def test_release_that_turns_saving_off_loads_what_was_saved_and_says_so(slot, tmp_path):
    jar = app(tmp_path, "2.7")
    with slot.running(jar, spring_properties={"shop.domain.sources": "a"}) as client:
        client.post("/", data={"text": "my cart"})
        slot.await_report("0 1 0 0 true")
    slot.hand_over()
    with slot.running(jar, app_environment={"SERVER_SERVLET_SESSION_PERSISTENT": "off"}) as client:
        assert "my cart" in client.get("/").text
        slot.await_report("1 1 0 0 false")
    assert not any(slot.sessions.iterdir())


def test_revision_of_an_earlier_kit_keeps_its_own_sources(slot, tmp_path):
    with slot.running(
        app(tmp_path, "2.7"), is_stored=True, spring_properties=NESTED_SOURCES
    ) as client:
        assert client.get("/extra").text == DEFAULT_BEANS


def test_damaged_sessions_do_not_keep_the_app_from_starting(slot, tmp_path):
    (slot.sessions / "next.ser").write_text("no sessions")
    with slot.running(app(tmp_path, "2.7")):
        slot.await_report("0 0 0 0 true")


def test_undertow_loads_no_sessions_even_if_the_app_saves_them(slot, tmp_path):
    """It would keep the file that it has loaded, and load it again after a logout and a crash."""
    jar, own = notes(tmp_path, "2.7", "undertow"), {PERSISTENT: True}
    with slot.running(jar, spring_properties=own) as client:
        client.post("/", data={"text": "logged in"})
        assert "logged in" in client.get("/").text
    assert "Undertow started" in slot.log and any(slot.sessions.iterdir())
    with slot.running(jar, spring_properties=own) as client:
        assert client.get("/").text == "Note: null"


def test_jetty_saves_nothing_and_logs_no_stack_trace(slot, tmp_path):
    with slot.running(notes(tmp_path, "2.7", "jetty"), spring_properties=NESTED_SOURCES) as client:
        assert client.get("/extra").text == DEFAULT_BEANS
    assert "Jetty started" in slot.log and "Exception" not in slot.log
    assert not any(slot.sessions.iterdir())


def test_other_web_server_refuses_to_start_if_it_must_load_tomcats_sessions(slot, tmp_path):
    starting = slot.running(notes(tmp_path, "2.7", "undertow"), must_load=1)
    with (
        pytest.raises(AssertionError, match="Exception: This release cannot load the saved"),
        starting,
    ):
        pass
