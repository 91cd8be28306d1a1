"""`patch` names what it has skipped."""

import pytest

from session_cluster.commands.patch.facts import Updates
from session_cluster.commands.patch.skipped_updates import notes, obstacles, pending_work_errors


def failures(found):
    return [*obstacles("app1", found), *pending_work_errors("app1", found)]


@pytest.mark.parametrize("reason", ["on_hold", "pinned", "phased"])
def test_update_that_waits_on_purpose_is_named_and_no_failure(reason):
    found = Updates(complete=True, **{reason: ("sudo",)})
    (note,) = notes("app1", found)
    assert "sudo" in note and not (failures(found) or found.is_up_to_date or found.is_due)


@pytest.mark.parametrize(
    "left", ["packages", "half_installed", "kept_back", "outdated", "source_errors"]
)
def test_anything_else_that_is_left_is_a_failure(left):
    (failure,) = failures(Updates(complete=True, **{left: ("sudo",)}))
    assert failure.startswith("app1: ") and "sudo" in failure


def test_long_lists_are_cut():
    many = tuple(f"package{number}" for number in range(1000))
    (failure,) = failures(Updates(packages=many, complete=True, install_errors=many))
    assert "and 970 more" in failure and len(failure) < 1500
