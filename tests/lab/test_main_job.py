"""The kit's main job, which `make test` runs: deploy, switch the flag both ways, and verify.

The site is the sample app on two servers. The visitors who arrive after the first deploy stay until
the end. After each swap, the hosts have the same slots as the model of the quick tests.
"""

import pytest

from roles.engine.version import VERSION
from tests.lab.agreement import assert_runs_agree
from tests.lab.regulars import regulars
from tests.lab.rig import APP, STICKY, Rig
from tests.lab.sequences import assert_slots_match, model_of, play


@pytest.fixture(scope="module")
def rig():
    with Rig.of("story-main-job", "bookworm").running() as rig:
        yield rig


@pytest.fixture(scope="module")
def visitors(rig):
    with regulars(rig) as visitors:
        yield visitors


@pytest.fixture(scope="module")
def model(rig):
    return model_of(rig, "sticky")


def swap_to(profile, rig, model, visitors, folder):
    model.arrive()
    play(profile, model, rig, profile, folder)
    visitors.assert_unharmed()
    assert_runs_agree(visitors.requests, visitors.losses)
    assert_slots_match(rig, model)


def test_first_deploy_in_sticky_passes_the_verification(rig):
    rig.deploy_well(STICKY)
    rig.verify_well(STICKY)


def test_second_deploy_changes_nothing(rig):
    assert rig.deploy_well(STICKY).changed == {}
    assert f'"kit_version": "{VERSION}"' in rig.status("--json").output


def test_swap_to_clustered_moves_every_session_into_redis(rig, model, visitors, tmp_path):
    swap_to("clustered", rig, model, visitors, tmp_path)
    assert len(rig.session_keys()) >= len(visitors.visitors)


def test_verification_finds_its_upload_in_redis(rig):
    assert "spring:session:sessions:" in rig.verify_well(only="not test_hosts").output


def test_dry_run_shows_what_the_flag_would_change(rig):
    files, started = rig.files(), rig.started()
    output = rig.deploy_well(STICKY, flags=["--dry", "--diff"]).output
    assert (rig.files(), rig.started()) == (files, started)
    assert "+     ip_hash;" in output
    assert "- SPRING_DATA_REDIS_PASSWORD=********" in output
    assert rig.run("redis1", f"cat /etc/redis/{APP}.password").strip() not in output


def test_swap_back_to_sticky_keeps_old_and_new_sessions(rig, model, visitors, tmp_path):
    visitors.join()
    swap_to("sticky", rig, model, visitors, tmp_path)
    rig.verify_well(STICKY, only="not test_hosts")
    visitors.assert_unharmed()
