"""A deploy refuses a new path that the sandbox forbids, and lists the doubtful ones."""

import pytest

from session_cluster.commands.deploy.warnings import announced_app_warnings
from tests.unit.workflows.provision.test_known_harms import Site, accepted

LOG = "logging.file.name=/srv/logs/shop.log"


@pytest.fixture
def site(hosts, tmp_path):
    return Site(hosts, tmp_path)


def test_log_file_is_refused_until_it_is_allowed_or_accepted(site):
    refusal = site.refusal(LOG)
    assert "Add /srv/logs to app_folders" in refusal
    assert not site.refusal(LOG, app_folders=["/srv/logs"])
    assert not site.refusal(LOG, **accepted(refusal))


def test_path_with_which_the_site_already_runs_is_only_listed(site):
    site.runs("sticky", jar=LOG)
    assert "/srv/logs/shop.log" in str(announced_app_warnings(site.run(LOG)))
    assert site.refusal(LOG.replace("logs", "other"))


def test_folder_in_a_property_of_the_app_is_only_listed(site):
    warnings = announced_app_warnings(site.run("shop.upload-dir=/srv/uploads"))
    assert "Add /srv/uploads to app_folders" in str(warnings)
