"""The query that reads an installed release's configuration."""

from types import SimpleNamespace
from zipfile import ZipFile

import pytest

from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.queries.read_release import ReleaseQuery, main
from roles.agent.slots.candidate import decoded_files

FILES = {
    "application.yml": "a: b",
    "db.yml": "spring:\n  a: b",
    "messages.properties": "a=b",
    "schema.sql": "drop table a",
}


def read(releases):
    layout = SimpleNamespace(releases=str(releases.parent))
    return main(SimpleNamespace(files=Files()), layout, ReleaseQuery(releases.name))


@pytest.mark.parametrize(
    ("jar", "root"), [("app.jar", ""), ("app.jar", "BOOT-INF/"), ("app.war", "WEB-INF/")]
)
def test_extracted_and_whole_releases(tmp_path, jar, root):
    with ZipFile(tmp_path / jar, "w") as archive:
        for name, text in FILES.items():
            archive.writestr(f"{root}classes/{name}" if root else name, text)
        if root:
            archive.writestr(f"{root}lib/h2-2.jar", bytes(200_000))
        else:
            (tmp_path / "lib").mkdir()
            (tmp_path / "lib/h2-2.jar").touch()
    content = read(tmp_path)
    assert content.libraries == ("h2-2.jar",)
    assert decoded_files(content.lines) == {
        "application.yml": b"a: b",
        "db.yml": b"spring:\n  a: b",
    }


def test_damaged_release_is_an_error(tmp_path):
    (tmp_path / "app.jar").write_text("half")
    with pytest.raises(FailedError, match="damaged"):
        read(tmp_path)
