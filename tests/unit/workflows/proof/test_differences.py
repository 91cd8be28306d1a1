"""Two responses are compared without the parts that vary, and shown without secrets."""

import json

import pytest

from roles.agent.entrance.requests import Entrance, ProbeRequest
from roles.agent.machine.network import ProbeResponse
from session_cluster.rollout.proof.differences import (
    changed_parts,
    common_parts,
    difference,
    parts_of,
)
from session_cluster.rollout.start_page_check import problems_with
from tests.unit.doubles.examples import cluster

REQUEST = ProbeRequest(Entrance("shop.example", "127.0.0.1", 443, has_tls=True), "/account")
LOGIN = "https://id.example/auth?client=s3cret&state={}&redirect_uri={}%3A%2F%2Fshop.example%2Fback"


def to(*locations):
    return common_parts([ProbeResponse(302, each) for each in locations])


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (to(LOGIN.format(1, "https"), LOGIN.format(2, "https")), LOGIN.format(3, "https")),
        (to("https://a/flow/1/start", "https://a/flow/2/start"), "https://a/flow/3/start"),
        (to("https://a/login;jsessionid=1", "https://a/login;jsessionid=2"), "https://a/login"),
        (to("https://A:443/login"), "https://a/login"),
    ],
)
def test_what_varies_or_means_the_same_is_no_difference(before, after):
    assert changed_parts(before, to(after)) == []


@pytest.mark.parametrize(
    "after",
    [
        "http://a/login?state=3",
        "https://a:8443/login?state=3",
        "https://a/snomedlogin?state=3",
        "https://a/login/?state=3",
        "https://a/login",
        "https://a/login?state=3&error",
        "",
    ],
)
def test_any_other_change_of_a_redirect_is_one(after):
    assert changed_parts(to("https://a/login?state=1", "https://a/login?state=2"), to(after))


def test_content_type_counts_with_its_charset_but_not_with_its_spelling():
    before = parts_of(ProbeResponse(200, "", "text/html; charset=UTF-8"))
    assert not changed_parts(before, parts_of(ProbeResponse(200, "", "text/html;charset=utf-8")))
    assert changed_parts(before, parts_of(ProbeResponse(200, "", "text/html"))) == ["type"]


def test_difference_shows_the_page_in_a_parameter_but_no_other_value():
    before = to(LOGIN.format(1, "https"), LOGIN.format(2, "https"))
    found = difference(REQUEST, before, to(LOGIN.format(3, "http")))
    assert found.lines == [
        f"GET https://shop.example/account [{found.id}]",
        "  before: 302 to https://id.example/auth?client=…&state=…&redirect_uri=https://shop.example/back",
        "  after:  302 to https://id.example/auth?client=…&state=…&redirect_uri=http://shop.example/back",
    ]


@pytest.mark.parametrize(
    "location",
    [
        "https://user:s3cret@a/",
        "https://a/?s3cret",
        "https://a/?s3cret==",
        "https://a/#token=s3cret",
        "https://a/;jsessionid=s3cret",
        "https://a/?next=https://b/?key=s3cret",
        "https://a/?next=https://b/s3cret",
        "https://a/?key=s3cret\x1b[2J",
    ],
)
def test_secrets_in_a_redirect_are_not_shown(location):
    shown = "".join(difference(REQUEST, to("https://b/?key=1"), to(location)).lines)
    assert "s3cret" not in shown and shown.isprintable()


def test_hidden_value_that_has_changed_is_named():
    found = difference(REQUEST, to("https://a/?key=1&b=1"), to("https://a/?key=2&b=1"))
    assert found.after == "302 to https://a/?key=(another value)&b=…"


def test_id_stays_between_runs_and_stands_for_one_difference():
    def id_of(run, after="http://a/flow/{}", request=REQUEST):
        before = to(f"https://a/flow/{run}", f"https://a/flow/{run + 1}")
        return difference(request, before, to(after.format(run + 2))).id

    assert id_of(10) == id_of(20)
    other_request = REQUEST._replace(method="OPTIONS")
    assert len({id_of(10), id_of(10, "http://b/flow/{}"), id_of(10, request=other_request)}) == 3


def test_no_id_looks_like_a_number_to_the_command_line():
    for number in range(200):
        with pytest.raises(ValueError):
            json.loads(difference(REQUEST, to(f"https://a/{number}"), to("")).id)


def test_each_difference_must_be_accepted_by_itself():
    lb = cluster().lb[0]
    first, second = (difference(REQUEST, to("https://a/"), to(f"https://{x}/")) for x in "bc")

    (problem,) = problems_with({lb: [first, second]}, accepted=[first.id])

    assert second.lines[0] in problem.lines and first.lines[0] not in problem.lines
    assert problems_with({lb: [first, second]}, accepted=[first.id, second.id]) == []
