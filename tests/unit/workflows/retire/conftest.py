"""The host from which the tests remove an app."""

import logging
from pathlib import Path

import pytest

from tests.unit.doubles.retired_host import RetiredHost


@pytest.fixture
def host(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> RetiredHost:
    """Return an empty host, and record the log."""
    caplog.set_level(logging.INFO, "pyinfra")
    return RetiredHost(tmp_path, monkeypatch)
