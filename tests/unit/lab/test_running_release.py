"""The verification's parser for a JVM's open files."""

from tests.verify.running import parse_running

RELEASES = "/opt/site/releases"


def test_running_release_is_the_one_with_the_open_jar() -> None:
    found = parse_running(
        f"installed {RELEASES}/new\nlisted 11  ./app.jar\nlisted 22  ./lib/a.jar\n"
        f"open 11  {RELEASES}/old/app.jar (deleted)\nopen 33  {RELEASES}/old/lib/a.jar\n",
        RELEASES,
    )
    assert (found.installed, found.running) == ("new", "old")
    assert found.strangers == ["lib/a.jar"]


def test_running_release_may_be_a_war_or_missing() -> None:
    war = parse_running(
        f"installed {RELEASES}/r1\nlisted 1  ./app.war\nopen 1  {RELEASES}/r1/app.war", RELEASES
    )
    assert (war.running, war.strangers) == ("r1", [])
    assert parse_running(f"installed {RELEASES}/r1\nlisted 1  ./app.jar", RELEASES).running == ""
