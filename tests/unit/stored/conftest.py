import pytest

from tests.samples.sites import SITES
from tests.unit.stored.stored_site import StoredSite


@pytest.fixture(params=SITES, ids=str)
def site(request, tmp_path):
    return StoredSite(request.param, tmp_path)
