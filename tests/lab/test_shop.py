"""A third-party shop works: a login, CSRF, a JSON cart, a cache, a file, a context path, a secret.

The app has no code for the kit; SHOP contains all of its operator's settings.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from secrets import token_hex

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.releases import with_renamed_class
from tests.lab.removal import ADMIN
from tests.lab.rig import Rig, Seen
from tests.lab.shop import JAR, JOURNEY, SHOP
from tests.lab.stranger import Stranger, Written, stranger

pytestmark = [pytest.mark.light, pytest.mark.one_server]

DATABASE = "/var/lib/shop/data/shop.mv.db"
PRODUCT: Written = [
    *JOURNEY[:3],
    {"get": "/shop/products/{unique}", "shows": "Put into a cart here: 1"},
]


@pytest.fixture
def password(monkeypatch: pytest.MonkeyPatch) -> str:
    password = token_hex(16)
    monkeypatch.setenv("SHOP_PASSWORD", password)
    return password


@pytest.fixture
def shop(cluster: Rig, password: str, seen: Seen) -> Iterator[Stranger]:
    """Provide the shop next to the lab's own app, and remove it at the end."""
    with stranger(cluster, "shop", (*SHOP, 'app_folders=["/srv/shop/uploads"]'), seen) as app:
        yield app


def files_with(shop: Stranger, secret: str, user: str) -> dict[str, list[str]]:
    """Return the files on each host in which a user can read the secret."""
    search = f"grep -rlF {secret} /etc /opt /var /tmp /home /usr/share 2>/dev/null || true"
    hosts = ("lb1", "app1", "redis1")
    return {host: shop.rig.run(host, search, user=user).split() for host in hosts}


def is_cached(shop: Stranger, item: str) -> bool:
    """Return whether an item's price is cached in Redis."""
    return shop.rig.run("redis1", f"{ADMIN} exists prices::{item}").strip() == "1"


def test_new_release_of_the_shop_goes_unnoticed(shop: Stranger, password: str) -> None:
    outputs = [shop.deploy_well(flags=["-y", "--diff", "-vvv", "--debug"]).output]
    verified = shop.verify_well(only="sessions").output
    assert "the journey's last step always correct" in verified
    for attribute in ("SPRING_SECURITY_CONTEXT", "cart"):
        assert f"sessionAttr:{attribute}" in verified, verified
    with shop.visitor_at("app1", PRODUCT) as visitor:
        visitor.arrive()
        with shop.unnoticed("a new release"):
            outputs.append(shop.deploy_well("release_label=v2").output)
        # The session is in Redis, and the product's count in a file on app1.
        visitor.look()
    assert shop.rig.run("app1", f"stat -c %U {DATABASE}").strip() == "shop"
    assert is_cached(shop, visitor.name)
    assert_secret_is_protected(shop, password, [*outputs, verified])
    assert_writes_to_its_further_folder_only(shop.rig)


def assert_writes_to_its_further_folder_only(rig: Rig) -> None:
    rig.run("app1", "install -d -m 0777 /srv/closed")
    process = f"$(systemctl show -p MainPID --value {Paths('shop').active_unit})"
    as_app = f"nsenter -m -t {process} setpriv --reuid=shop touch"
    rig.run("app1", f"{as_app} /srv/shop/uploads/a && test -e /srv/shop/uploads/a")
    assert "Read-only" in rig.run("app1", f"{as_app} /srv/closed/a 2>&1 || true")
    for server in rig.members("app"):
        rig.run(server, "rm -rf /srv/shop /srv/closed")


@pytest.mark.sweep
def test_release_that_cannot_read_carts_fails_unnoticed(
    shop: Stranger, password: str, tmp_path: Path
) -> None:
    shop.deploy_well()
    with shop.unnoticed("a release that can't read its carts"):
        bad = shop.deploy(with_renamed_class(tmp_path / "bad.jar", JAR, "shop/Cart", "Sack"))
    assert bad.exit_code == 1
    assert "health check failed: rehearsal: " in bad.output
    assert "contain kit.shop.Cart of another version" in bad.output
    assert_secret_is_protected(shop, password, [bad.output])


@pytest.mark.sweep
def test_shop_rolls_back_and_switches_to_sticky(shop: Stranger, password: str) -> None:
    shop.deploy_well()
    outputs = [shop.deploy_well("release_label=v2").output]
    with shop.unnoticed("a rollback"):
        outputs.append(shop.deploy_well(script="rollback.py").output)
    # The cart is stored as JSON and isn't Serializable, so the sessions can't move into memory.
    with shop.unnoticed("a switch to sticky that would end the sessions"):
        failed = shop.deploy("session_profile=sticky")
    assert failed.exit_code == 1 and "`--data handover=false`" in failed.output, failed.output
    with shop.interrupting("a switch to sticky"):
        outputs.append(shop.deploy_well("session_profile=sticky", "handover=false").output)
    shop.verify_well("session_profile=sticky")
    with shop.visitor_at("app1", PRODUCT) as visitor:
        visitor.arrive()
    assert is_cached(shop, visitor.name)
    assert_secret_is_protected(shop, password, outputs)


def assert_secret_is_protected(shop: Stranger, password: str, outputs: Sequence[str]) -> None:
    """Check that the secret is in no output, and that only root on app servers can read it."""
    for output in outputs:
        assert password not in output
    assert not any(files_with(shop, password, user="admin").values())
    found = files_with(shop, password, user="root")
    assert found.pop("app1") and not any(found.values())
    assert password not in shop.rig.run("app1", "ps axww -o args; ps axeww", user="admin")


def test_deploy_reports_missing_secret_before_any_change(
    deployed: Rig, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("SHOP_PASSWORD", raising=False)
    before = deployed.files()
    refused = deployed.deploy(*SHOP)
    assert refused.exit_code == 1 and "Traceback" not in refused.output
    assert "journey needs SHOP_PASSWORD in the environment of this machine" in refused.output
    assert deployed.files() == before
