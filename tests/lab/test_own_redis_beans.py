"""A swap to sticky stops before the cutover if the app needs Redis, and the remedies work."""

import pytest

from lab.counting import counter_data
from lab.topology import Topology
from tests.apps.redis_beans import UNUSED, Variants
from tests.lab.following import refusal_of
from tests.lab.rig import WORKER, Rig

pytestmark = pytest.mark.sweep


def test_swap_is_refused_until_the_app_can_give_up_redis(tmp_path):
    variants = Variants(tmp_path, "4")
    annotated, with_data, corrected = (
        (*counter_data("4"), f"app_jar={variants.having(*UNUSED, *classes)}")
        for classes in (["Annotated"], ["Stock"], [])
    )
    with Rig(Topology(f"session-beans{WORKER}", "bookworm", {"app": 1})).running() as rig:
        rig.deploy_well(*annotated, "session_profile=clustered")
        with rig.client() as visitor:
            # nginx closes idle connections at a reload.
            visitor.headers["Connection"] = "close"
            visitor.post("/login", data={"username": "ada", "password": "secret"})
            assert "Delete the annotation" in refusal_of(rig, *annotated)

            failed = rig.deploy(*with_data)
            assert failed.exit_code and "(kit.counter.Stock)" in failed.output, failed.output
            assert "if it has its own data there" in failed.output
            assert visitor.get("/").text == "Hello ada"

            rig.deploy_well(*corrected)
            assert visitor.get("/").text == "Hello ada"
