"""Test how the benchmarks' parts are selected."""

import pytest

from bench import __main__
from roles.engine.errors import RefusedError


def test_unknown_benchmark_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.argv", ["bench", "release", "relase"])
    with pytest.raises(RefusedError, match=r"parts: relase\. Choose from release, commands"):
        __main__._selected_parts()
