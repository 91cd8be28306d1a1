import pytest

from tests.unit.doubles.two_releases import TwoReleases


@pytest.fixture
def site(monkeypatch):
    site = TwoReleases(monkeypatch)
    yield site
    for app in (site.old_app, site.new_app):
        app.shutdown()
        app.server_close()
