"""A rollback crosses a breaking migration only if the old release is shown to work."""

from itertools import count
from zipfile import ZipFile

import pytest

from session_cluster.commands.deploy.rollout import new_rollout
from session_cluster.features.migrations.comparison import changes_of
from session_cluster.shared.cluster.stored_journey import stored_text
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.stored_revisions import SiteWithHistory, Stored

CREATE = {"V1__create.sql": "create table loan (title text);"}
ADD = {"V2__add.sql": "alter table loan add note text;"}
DROP = {"V3__drop.sql": "alter table loan drop column title;"}
START_PAGE, CONTENT = [{"get": "/"}], [{"get": "/loans", "shows": "Loans"}]


class Library(SiteWithHistory):
    """A site whose revisions have what real deploys would store about their migrations."""

    def __init__(self, patch, folder):
        super().__init__(patch)
        self.history, self._jars = [], (folder / f"{number}.jar" for number in count())

    def deploy(self, scripts, **data):
        path = next(self._jars)
        with ZipFile(write_app(path, "flyway-core-11.7.2"), "a") as archive:
            archive.writestr("BOOT-INF/classes/build", path.name)
            for name, text in scripts.items():
                archive.writestr(f"BOOT-INF/classes/db/migration/{name}", text)
        run = self.run(app_jar=str(path), journey=START_PAGE, **data)
        changes_of(run)
        files = run.migrations.files("app1")
        inherited = self.history[-1].verdicts if self.history else ""
        stored = Stored(
            f"{run.decision.release}.1",
            migrations=files["migrations"],
            verdicts=inherited + files["verdicts"],
            journey=stored_text(run.settings.journey),
        )
        self.history.append(stored)
        self.has_deployed(*self.history)

    def refusal(self, journey=START_PAGE, **data):
        return super().refusal(journey=journey, **data)


@pytest.fixture
def site(monkeypatch, tmp_path):
    library = Library(monkeypatch, tmp_path)
    library.deploy(CREATE)
    return library


def test_compatible_migration_needs_no_proof(site):
    site.deploy(CREATE | ADD)
    assert not site.refusal()


def test_each_way_out_of_the_refusal_works(site):
    site.deploy(CREATE | ADD | DROP)
    refusal = site.refusal()
    assert "V3__drop.sql" in refusal and "V2__add.sql" not in refusal
    assert '"shows"' in refusal and not site.refusal(journey=CONTENT)
    assert "restore the database" in refusal and not site.refusal(**site.accepted(refusal))
    assert not site.refusal(migrations="compatible")


def test_migration_before_the_restored_release_is_not_crossed(site):
    site.deploy(CREATE | DROP)
    site.deploy(CREATE | DROP)
    assert not site.refusal()
    assert "V3__drop.sql" in site.refusal(release=site.history[0].name)


def test_second_rollback_knows_what_the_first_has_left_in_the_database(site):
    site.deploy(CREATE)
    site.deploy(CREATE | DROP)
    site.has_deployed(*site.history, undone=1)
    assert "V3__drop.sql" in site.refusal()


def test_operator_vouches_only_for_the_release_that_was_running(site):
    site.deploy(CREATE | ADD)
    site.deploy(CREATE | ADD | DROP, migrations="compatible")
    assert not site.refusal()
    assert "V3__drop.sql" in site.refusal(release=site.history[0].name)


@pytest.mark.parametrize("scripts", [CREATE, CREATE | ADD])
def test_release_that_the_operator_has_called_breaking_needs_proof(site, scripts):
    site.deploy(scripts, migrations="breaking")
    assert "may break" in site.refusal()
    site.deploy(scripts)
    assert not site.refusal()


def test_migration_that_an_earlier_kit_has_deployed_is_unknown(site):
    site.deploy(CREATE | ADD)
    site.history[-1].verdicts = ""
    assert "V2__add.sql" in site.refusal()


@pytest.mark.parametrize(("scripts", "may_fall_back"), [(ADD, True), (DROP, False)])
def test_stored_start_page_proves_nothing_after_a_breaking_migration(site, scripts, may_fall_back):
    site.deploy(CREATE | scripts)
    run = site.rollback(journey=CONTENT)
    new_rollout(run)
    first, *fallbacks = run.journeys.of(run.cluster.app[0], run.decision.revision)
    assert first == run.settings.journey and bool(fallbacks) == may_fall_back
