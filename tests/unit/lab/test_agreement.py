"""The lab's comparison of a run with its visitors can fail."""

import pytest

from tests.lab import agreement

OUTPUT = (
    "None will end.\nRequests: 9 served, {failed} failed, longest wait {wait} s{gap}. "
    "Sessions: 1 in Redis, {lost} ended."
)


@pytest.mark.parametrize(
    ("request_", "losses", "wrong", "right"),
    [
        ((20, 21, True), [], {}, {"failed": 1}),
        ((20, 21, True), [], {}, {"gap": ", unknown on lb1"}),
        ((20, 21, False), [], {"failed": 1}, {}),
        ((80, 101, False), [], {}, {"wait": 20.0}),
        ((20, 21, True), [21], {"failed": 1}, {"failed": 1, "lost": "an unknown number"}),
        ((20, 21, False), [21], {"lost": 1}, None),
        ((20, 80, False), [], {"wait": 60.0}, None),
    ],
)
def test_disagreement_fails(monkeypatch, request_, losses, wrong, right):
    def compare(said):
        output = OUTPUT.format(**{"failed": 0, "wait": 0.7, "gap": "", "lost": 0} | said)
        monkeypatch.setattr(agreement, "RUNS", [agreement.Run(output, True, 0, 100, 10, 97)])
        agreement.assert_runs_agree([request_], losses)

    with pytest.raises(AssertionError):
        compare(wrong)
    if right is not None:
        compare(right)


def test_sessions_that_are_missing_at_the_end_must_be_in_some_summary(monkeypatch):
    outputs = (OUTPUT.format(failed=0, wait=1, gap="", lost=lost) for lost in (1, 2))
    monkeypatch.setattr(agreement, "RUNS", [agreement.Run(o, True, 0, 9, 1, 8) for o in outputs])
    agreement.assert_runs_agree([(2, 3, False)], [], lost_in_all=3)
    with pytest.raises(AssertionError, match="4 lost"):
        agreement.assert_runs_agree([(2, 3, False)], [], lost_in_all=4)
