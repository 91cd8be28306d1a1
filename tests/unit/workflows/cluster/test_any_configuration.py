"""Whatever a JAR's configuration is, the kit reads it or refuses it in a short message."""

from pathlib import Path
from tempfile import TemporaryDirectory

import javaproperties
import pytest
import yaml
from hypothesis import example, given, settings
from hypothesis import strategies as st

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from roles.app.default_profile import displaced_profiles
from roles.app.documents import read_properties
from roles.app.limits import MB, SizeBudget
from roles.app.spring_yaml import read_yaml
from roles.engine.errors import RefusedError
from session_cluster.commands.init.app import placeholder_advice
from session_cluster.features.migrations.analysis.reading import read_migrations
from session_cluster.shared.cluster.database import ddl_warnings
from session_cluster.shared.cluster.database_urls import address, database_name, databases
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions
from tests.unit.doubles.examples import cluster
from tests.unit.roles.app.test_jar_properties import FOLDER
from tests.unit.workflows.cluster.test_limits_of_files import jar_with

SEEDED = settings(derandomize=True, database=None, deadline=None)
SETTINGS = cluster().settings
NAMES = st.sampled_from(
    [
        *("spring.profiles.active", "spring.profiles.include", "spring.profiles.group.prod"),
        *("spring.config.import", "spring.config.activate.on-profile", "spring.data.redis.url"),
        *("spring.autoconfigure.exclude[0]", "server.servlet.session.cookie.same-site"),
        *("server.servlet.context-path", "spring.datasource.url", "spring.flyway.locations"),
        *("spring.flyway.target", "spring.jpa.hibernate.ddl-auto", "a", "~", "1", "<<", "[a]"),
    ]
)
WORDS = [
    *("prod", "dev", "a.yml", "classpath:", "jdbc:mysql://", "${a}", "${", "}", "x" * 5000),
    *("\\", "\\u", "\\ud800", "\\u0000", "\\n", "!" * 2000, "(", "|", ",", " ", "é", "9" * 5000),
]
TEXTS = st.lists(st.sampled_from(WORDS), max_size=4).map("".join)
MARKS = st.sampled_from(["", "", "", "&a ", "!x ", "!!int ", "!!timestamp ", "!!set ", "!!binary "])


def collections(inner: st.SearchStrategy[str]) -> st.SearchStrategy[str]:
    pairs = st.lists(st.builds("? {} : {}".format, NAMES | inner, inner), max_size=3)
    lists = st.lists(inner, max_size=3).map(", ".join).map("[{}]".format)
    return st.builds(str.__add__, MARKS, lists | pairs.map(", ".join).map("{{{}}}".format))


SCALARS = st.builds("{}'{}'".format, MARKS, TEXTS) | TEXTS.map('"{}"'.format) | st.just("*a")
VALUES = st.recursive(SCALARS | st.just("~"), collections, max_leaves=5)


def files(line: st.SearchStrategy[str], separator: str) -> st.SearchStrategy[bytes]:
    lines = st.lists(st.one_of(line, line, st.just(separator)), max_size=4)
    return lines.map("\n".join).map(str.encode) | st.binary()


YAML = files(st.builds("{}: {}".format, NAMES, VALUES), "---")
PROPERTIES = files(st.builds("{}={}".format, NAMES, TEXTS), "#---")
JARS = st.fixed_dictionaries(
    {f"{FOLDER}application.yml": YAML, f"{FOLDER}application.properties": PROPERTIES},
    optional={f"{FOLDER}a.yml": YAML, f"{FOLDER}application-dev.properties": PROPERTIES},
)


def messages_about(path: Path) -> list[str]:
    """Read a JAR as `init`, `check` and a deploy do."""
    try:
        artifact = read_artifact(path)
    except RefusedError as error:
        return [str(error)]
    configuration = Configuration(artifact, SETTINGS, {})
    for url in databases(configuration).values():
        (address(url) + database_name(url)).encode()
    read_migrations(artifact, configuration)
    found = [*placeholder_advice(artifact, "prod"), *displaced_profiles(artifact, SETTINGS)]
    try:
        refuse_packaged_contradictions(artifact, SETTINGS)
    except RefusedError as error:
        found.append(str(error))
    return found + ddl_warnings(artifact, SETTINGS)


@pytest.mark.parametrize("examples", [30, pytest.param(300, marks=pytest.mark.thorough)])
def test_any_configuration_is_read_or_refused_in_a_short_message(examples: int) -> None:
    @settings(SEEDED, max_examples=examples)
    @given(JARS)
    def check(content: dict[str, bytes]) -> None:
        with TemporaryDirectory() as folder:
            for message in messages_about(jar_with(Path(folder), content)):
                assert len(message) < 600 and message.isprintable() and "not a JAR" not in message

    check()


@SEEDED
@given(st.lists(st.sampled_from([*"ab=: \t#!\\\\\n\n\r", "\\u00e9"]), max_size=30).map("".join))
@example("\\\n#")
def test_lines_are_joined_as_by_javaproperties(text: str) -> None:
    try:
        expected = javaproperties.loads(text)
    except javaproperties.InvalidUEscapeError:
        return
    assert read_properties(text, SizeBudget(MB)) == ([expected], None)


def test_yaml_is_read_as_by_pyyaml() -> None:
    text = (
        "a: &a {x: a, z: [~, '', 'null']}\nb: &b {x: b, w: }\nc: {w: own, <<: [*a, *b]}\n"
        "d: {<<: *b}\ne: |\n  text\n---\n- f\n---\n"
    )
    assert read_yaml(text, SizeBudget(MB)) == list(yaml.safe_load_all(text))
