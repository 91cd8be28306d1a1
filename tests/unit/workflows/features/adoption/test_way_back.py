"""The way back to the site from before an adoption doesn't stop another inventory's site."""

import pytest

from roles.engine.errors import RefusedError
from session_cluster.features.adoption import way_back
from session_cluster.shared.comparison import guards
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.role import FRESH_HOST


@pytest.fixture
def rollback(tmp_path, monkeypatch):
    """Return a function that makes an inventory's run against the site of production.py."""
    hosts = AnsweringHosts(monkeypatch)
    site = tmp_path / "site.conf"
    site.write_text("server { location / { proxy_pass http://image-studio; } }")
    (tmp_path / "production.py").touch()
    recorded = ["site_inventory production.py", f"site_inventory_path {tmp_path}/production.py"]
    for name, own in {"192.0.2.1": ["adoption done"], "app1": RUNNING, "app2": RUNNING}.items():
        hosts.all_facts[name] = [*own, *recorded, *FRESH_HOST.splitlines()]

    def run(inventory, **data):
        monkeypatch.setattr(guards, "file_of", lambda _: tmp_path / inventory)
        old = {"nginx_site": site, "adopt_nginx": ["/etc/nginx/sites-enabled/shop"]}
        return hosts.run("rollback", release="original", session_profile="sticky", **old, **data)

    return run


def planned_steps(run, monkeypatch):
    found, step = [], way_back.go_back._inner
    monkeypatch.setattr(way_back, "go_back", lambda *given: found.extend(step(*given)))
    way_back.apply(run, run.members[0])
    return [each.function for each in found]


def test_another_inventory_is_refused_before_any_change(rollback, monkeypatch):
    said = "deployed from production.py. staging.py would stop it, .* replace_site=true"
    with pytest.raises(RefusedError, match=f"(?s){said}"):
        planned_steps(rollback("staging.py"), monkeypatch)


def test_step_checks_again_under_the_lock(rollback):
    run = rollback("staging.py")
    (command,) = way_back.go_back._inner(run, run.members[0])
    assert command.function is way_back.refuse


@pytest.mark.parametrize(
    ("inventory", "data"), [("production.py", {}), ("staging.py", {"replace_site": True})]
)
def test_own_inventory_and_replace_site_go_back(rollback, monkeypatch, inventory, data):
    assert planned_steps(rollback(inventory, **data), monkeypatch) == [way_back._go_back]


def test_renamed_inventory_goes_back(rollback, monkeypatch, tmp_path):
    (tmp_path / "production.py").rename(tmp_path / "live.py")
    assert planned_steps(rollback("live.py"), monkeypatch) == [way_back._go_back]
