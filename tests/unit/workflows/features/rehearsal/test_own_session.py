"""The rehearsal finds the test visitor's session among its cookies."""

from base64 import b64encode
from uuid import uuid4

from session_cluster.features.rehearsal.steps import _session_of
from tests.unit.doubles.examples import cluster


def test_cookie_that_tomcat_sets_on_an_error_page_is_not_the_session():
    session = str(uuid4())
    cookies = {"SESSION": b64encode(session.encode()).decode(), "JSESSIONID": "AB12" * 8}
    assert _session_of(cluster().settings, cookies) == ("SESSION", session)
