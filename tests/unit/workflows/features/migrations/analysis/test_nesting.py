"""The work for a statement doesn't double with each level of it."""

import pytest

from session_cluster.features.migrations.analysis.syntax import parse


def nested(form, levels):
    value = "a"
    for _ in range(levels):
        value = form.format(value)
    return f"update loan set a = {value}"


@pytest.mark.parametrize("form", ["date({})", "char({})", "array[{}]", "struct({})"])
def test_parser_gives_up_on_calls_that_it_reads_twice(form):
    assert parse(nested(form, 3), False)
    assert parse(nested(form, 12), False) is None


def test_parser_gives_up_on_other_backtracking():
    assert parse("select 1 from a" + " join b" * 14, False) is None


def test_other_calls_may_be_deep():
    assert parse(nested("replace({}, '', '')", 20), False)
