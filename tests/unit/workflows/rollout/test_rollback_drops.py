"""A rollback that would drop the app's tables is refused."""

import pytest

from session_cluster.shared.run.running_drops import JPA_DROP
from tests.unit.doubles.stored_revisions import SiteWithHistory, Stored

URL, AUTO = "spring.datasource.url", "spring.jpa.hibernate.ddl-auto"
SHOP = f"{URL}=jdbc:postgresql://db/shop\n"


@pytest.fixture
def site(monkeypatch):
    return SiteWithHistory(monkeypatch)


def jar(properties=""):
    return {"application.properties": SHOP + properties}


@pytest.mark.parametrize(
    ("old", "cause"),
    [
        (Stored("a.1", jar=jar(f"{AUTO}=create")), f"{AUTO}=create"),
        (Stored("a.1", jar=jar(), properties={AUTO: "create-drop"}), f"{AUTO}=create-drop"),
    ],
)
def test_revision_that_drops_at_its_start_is_refused(site, old, cause):
    site.has_deployed(Stored("z.1", jar=jar()), old, Stored("b.1", jar=jar()))
    assert cause in (refusal := site.refusal()) and "--data release=NAME" in refusal
    assert not site.refusal(release="z.1")
    assert not site.refusal(**site.accepted(refusal))


def test_drop_needs_its_id_although_the_running_revision_has_it_too(site):
    site.has_deployed(*(Stored(name, jar=jar(f"{AUTO}=create")) for name in ("a.1", "b.1")))
    site.all_facts["app1"] += ["blue_is_guarded yes", f"blue_drops {JPA_DROP} no {AUTO}=create"]
    assert JPA_DROP in site.refusal()


def test_todays_secrets_count_for_the_restored_revision(site):
    variable = "SPRING_JPA_HIBERNATE_DDLAUTO"
    old, new = Stored("a.1", {variable: "create"}), Stored("b.1", {variable: "none"})
    old.jar = new.jar = jar()
    site.has_deployed(old, new)
    assert not site.refusal()


def test_running_release_that_drops_at_its_stop_is_refused(site):
    site.has_deployed(Stored("a.1", jar=jar()), Stored("b.1", jar=jar(f"{AUTO}=create-drop")))
    assert "copy the database" in (refusal := site.refusal())
    assert not site.refusal(**site.accepted(refusal))

    site.has_deployed(Stored("a.1", jar=jar()), Stored("b.1", jar=jar(f"{AUTO}=create")))
    assert not site.refusal()


def test_release_that_cannot_be_read_is_unknown(site):
    site.has_deployed(Stored("a.1", jar=jar()), Stored("b.1", jar=jar()))
    site.failing = {"read_release"}
    assert "can't be read" in (refusal := site.refusal())
    assert not site.refusal(**site.accepted(refusal))
