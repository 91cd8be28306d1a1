"""Checks the attributes of the session cookie, such as HttpOnly and Secure."""

from http.cookiejar import Cookie

from roles.app.environment import cookie_attributes
from session_cluster.shared.visits.sessions import session_cookie_names
from tests.verify.evidence import Evidence
from tests.verify.smoke import SmokeVisitor


def check_session_cookie(visitor: SmokeVisitor, evidence: Evidence) -> None:
    """Check the session cookie's attributes; other cookies are up to the app."""
    settings, lb = visitor.target.cluster.settings, visitor.lb.name
    names, expected = session_cookie_names(settings), cookie_attributes(settings, settings.uses_tls)
    session_cookies = [
        cookie for cookie in visitor.visitor.client.cookies.jar if cookie.name in names
    ]
    if not session_cookies:
        evidence.saw(lb, f"no cookie checked: none is named {' or '.join(sorted(names))}")
    if expected.get("secure") == "false":
        # Tomcat sets Secure regardless of the setting if it knows that the request used HTTPS.
        expected = {name: value for name, value in expected.items() if name != "secure"}
    for cookie in session_cookies:
        found = {name: value for name, value in _attributes(cookie).items() if name in expected}
        visitor.check(
            f"the cookie {cookie.name} has the configured attributes",
            expected=expected,
            found=found,
        )
        attributes = ", ".join(f"{name} {value}" for name, value in found.items())
        evidence.saw(lb, f"the cookie {cookie.name} has {attributes}")


def _attributes(cookie: Cookie) -> dict[str, str]:
    return {
        "http-only": str(cookie.has_nonstandard_attr("HttpOnly")).lower(),
        "same-site": str(cookie.get_nonstandard_attr("SameSite")).lower(),
        "secure": str(cookie.secure).lower(),
    }
