"""The settings that deploy tests/apps/guestbook, and the events that it logs."""

from tests.lab.stranger import Stranger, Written, journey

APP = "guestbook"
SESSION_STARTED, SESSION_ENDED = "Visitors that have come", "Visitors that have left"


def journey_of(name: str) -> Written:
    login = {"username": name, "password": "{env:GUESTBOOK_PASSWORD}"}
    return [
        {"get": "/"},
        {"post": "/login", "form": login},
        {"post": "/", "form": {"text": "{unique}"}},
        {"get": "/", "shows": "{unique}", "attribute": "entries"},
    ]


# The keeper's account allows one session: health checks and the verification use it one after the
# other. All visitors of the traffic use the guest's account at the same time.
KEEPER, GUEST = journey_of("keeper"), journey_of("guest")
GUESTBOOK = (
    f"app_name={APP}",
    "app_jar=tests/apps/guestbook/target/guestbook.jar",
    "session_namespace=guestbook",
    "app_port=9091",
    "http_port=8091",
    'app_secrets=["GUESTBOOK_PASSWORD"]',
    journey(KEEPER),
)


def logged_events(app: Stranger) -> dict[str, int]:
    """Return how many starts and ends of sessions each server has logged."""
    show = f"journalctl -q -u {APP} -o cat"
    journals = {server: app.rig.run(server, show) for server in app.rig.members("app")}
    return {
        f"{server}: {event}": journal.count(event)
        for server, journal in journals.items()
        for event in (SESSION_STARTED, SESSION_ENDED)
    }
