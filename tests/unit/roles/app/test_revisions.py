"""The revision that a rollback selects, and the error if there is none."""

from dataclasses import replace

import pytest

from roles.agent.slots.facts import Revision
from roles.app.facts import AppFacts
from roles.app.revisions import (
    UnclearTargetError,
    has_stored_revision,
    require_running_revision,
    rollback_target_revision,
)
from roles.engine.errors import RefusedError
from roles.profile import Profile
from tests.unit.doubles.role import role_facts

# r2 has two revisions, because its settings changed.
ALL = ("r1.1", "r2.1", "r2.2", "r3.2")


def server(
    running: str | None = "r3.2",
    history: tuple[str, ...] = ALL,
    kept: tuple[str, ...] = ALL,
    rolled_back: tuple[str, ...] = (),
    installed: tuple[str, ...] = ("r1", "r2", "r3"),
) -> AppFacts:
    revisions = tuple(
        Revision(name, name.partition(".")[0], f"sum of {name}", Profile.CLUSTERED) for name in kept
    )
    return role_facts(
        AppFacts,
        revision=running,
        history=history,
        revisions=revisions,
        rolled_back=rolled_back,
        installed=installed,
    )


NEW = server(running=None, history=(), kept=(), installed=())


def target_of_rollback(servers: list[AppFacts], named: str = "") -> str:
    all_facts = {f"app{number}": found for number, found in enumerate(servers, start=1)}
    return rollback_target_revision(all_facts, named).name


def refusal(servers: list[AppFacts], named: str = "") -> str:
    with pytest.raises(RefusedError) as refused:
        target_of_rollback(servers, named)
    return str(refused.value)


@pytest.mark.parametrize(
    ("servers", "expected"),
    [
        # A change of settings is a revision too.
        ([server(), server()], "r2.2"),
        ([server(running="r2.2"), server(running="r2.2")], "r2.1"),
        # The order of the deploys counts, not that of the names.
        ([server(running="r1.1", history=("r3.2", "r2.1", "r1.1"))], "r2.1"),
        # After a complete rollback, the next one goes further back.
        ([server(running="r2.2", rolled_back=("r3.2",))] * 2, "r2.1"),
        ([server(running="r2.1", rolled_back=("r3.2", "r2.2"))] * 2, "r1.1"),
        # An interrupted rollback continues with the same target.
        ([server(running="r2.2", rolled_back=("r3.2",)), server()], "r2.2"),
        ([server(running="r1.1", rolled_back=("r3.2", "r2.2", "r2.1")), server()], "r1.1"),
        # An interrupted deploy is rolled back.
        ([server(), server(running="r2.2", history=ALL[:3])], "r2.2"),
        # A revision that was rolled back is skipped, even after later deploys.
        (
            [
                server(
                    history=(*ALL, "r4.2"),
                    kept=(*ALL, "r4.2"),
                    running="r4.2",
                    rolled_back=("r3.2",),
                    installed=("r1", "r2", "r3", "r4"),
                )
            ],
            "r2.2",
        ),
        # A revision that isn't kept any more is skipped.
        ([server(kept=("r1.1", "r3.2"))], "r1.1"),
        # A server that was away for long has a longer history, but not the current revisions.
        (
            [
                server(),
                server(),
                server(running="0.9", history=("0.1", "0.2", "0.3", "0.4", "0.5", "0.9")),
            ],
            "r2.2",
        ),
        ([server(), server(running="r3.2", history=("r3.2",))], "r2.2"),
    ],
)
def test_rollback_selects_the_previous_revision(servers: list[AppFacts], expected: str) -> None:
    assert target_of_rollback(servers) == expected


def test_rollback_after_a_failed_one_has_the_same_target() -> None:
    # The server was restored with its history, so no revision counts as rolled back.
    assert target_of_rollback([server(), server()]) == "r2.2"


@pytest.mark.parametrize(
    ("named", "expected"), [("r1", "r1.1"), ("r2", "r2.2"), ("r2.1", "r2.1"), ("r3.2", "r3.2")]
)
def test_rollback_to_a_named_release_uses_its_latest_settings(named: str, expected: str) -> None:
    assert target_of_rollback([server(rolled_back=("r1.1",)), server()], named) == expected


@pytest.mark.parametrize("named", ["", "r2"])
@pytest.mark.parametrize(
    "incomplete", [NEW, server(kept=("r3.2",)), server(installed=("r3",), running="r3.2")]
)
def test_rollback_is_possible_if_one_server_has_kept_the_revision(
    incomplete: AppFacts, named: str
) -> None:
    assert not has_stored_revision(incomplete, "r2.2")
    assert target_of_rollback([server(), incomplete, server()], named) == "r2.2"
    assert target_of_rollback([incomplete, incomplete, server()], named) == "r2.2"


def test_rollback_is_refused_if_no_server_has_the_release() -> None:
    assert refusal([server(installed=("r3",)), server(installed=("r3", "r1"))]) == (
        "The rollback would restore r2.2, which is no longer complete on any app server. Deploy "
        "its JAR instead (--data app_jar=…)."
    )


VERSIONED = replace(server(), versions={"r1": "1.10", "r2": "1.1", "r3": "r1"})


@pytest.mark.parametrize("named", ["1.10", "r1"])
def test_version_selects_its_revision_unless_it_is_also_a_name(named: str) -> None:
    assert target_of_rollback([NEW, VERSIONED], named) == "r1.1"


@pytest.mark.parametrize(("named", "choices"), [("r9", ALL), ("1.1", ("r2.1", "r2.2"))])
def test_unclear_target_is_refused_with_the_choices(named: str, choices: tuple[str, ...]) -> None:
    with pytest.raises(UnclearTargetError) as refused:
        target_of_rollback([VERSIONED], named)
    assert tuple(each.name for each in refused.value.choices) == choices


@pytest.mark.parametrize(
    "servers",
    [
        [server(history=("r3.2",))],
        [server(history=())],
        [NEW],
        [server(running="r1.1", rolled_back=("r2.1", "r2.2", "r3.2"))],
        [server(kept=("r3.2",))],
    ],
)
def test_rollback_is_refused_without_an_earlier_revision(servers: list[AppFacts]) -> None:
    assert refusal(servers).startswith("There is no earlier revision to roll back to. ")


def test_refused_rollback_lists_the_revisions() -> None:
    servers = [server(running="r1.1", rolled_back=("r2.1", "r3.2", "r2.2"))] * 2
    assert refusal(servers).endswith(
        "Available, oldest first: r1.1, r2.1, r2.2, r3.2; running: r1.1; "
        "already rolled back: r2.1, r2.2, r3.2."
    )


def test_servers_keep_their_revisions_only_with_the_same_profile() -> None:
    all_facts = {"app1": server(running="r2.1"), "app2": server()}
    assert require_running_revision(all_facts, "clustered").name == "r2.1"
    with pytest.raises(
        RefusedError, match="app1 runs with session_profile clustered, but sticky is"
    ):
        require_running_revision(all_facts, "sticky")
    with pytest.raises(RefusedError, match="app3 has no healthy revision yet: deploy first"):
        require_running_revision({**all_facts, "app3": NEW}, "clustered")


@pytest.mark.parametrize("configured", ["sticky", "clustered"])
def test_half_swapped_site_is_advised_no_profile(configured) -> None:
    swapped = server()
    in_memory = tuple(replace(each, profile=Profile.STICKY) for each in swapped.revisions)
    all_facts = {"app1": swapped, "app2": replace(swapped, revisions=in_memory)}
    with pytest.raises(RefusedError, match=r"deploy first, so that .* the same profile\.$"):
        require_running_revision(all_facts, configured)
