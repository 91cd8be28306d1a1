"""Reads HTML pages: their title, text and forms, and whether they report an error."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import urljoin, urlsplit

import httpx

from session_cluster.shared.visits.styles import hides_content, own_visibility

if TYPE_CHECKING:
    from bs4 import BeautifulSoup, Tag
    from bs4.element import PageElement

LONGEST_TITLE = 80
HEADINGS = ("title", "h1", "h2", "h3")
NO_CONTENT = ("head", "script", "style", "template", "noscript", "nav", "select", "textarea")
ALERTS = "[role=alert], [class*=error i], [class*=danger], .invalid-feedback, .alert"
ERROR_WORDS = re.compile(
    r"\b(error|exception|went wrong|oops|sorry|a problem|failed|not found|fehler|erreur|erro)\b"
    r"|ошибка|오류|에러|문제가|죄송|エラー|错误|錯誤|异常",
    re.IGNORECASE,
)


def _read(response: httpx.Response) -> BeautifulSoup | None:
    """Parse a response; None if it isn't HTML."""
    # Imported lazily, because bs4 loads slowly and most commands parse no page.
    from bs4 import BeautifulSoup

    return BeautifulSoup(response.text, "html.parser") if is_html(response) else None


def is_html(response: httpx.Response) -> bool:
    return "html" in response.headers.get("content-type", "")


def title(response: httpx.Response) -> str:
    """Return a page's title or else its first heading; "" if there is none."""
    page = _read(response)
    found = page.find("title") or page.find("h1") if page else None
    return _one_line(found.get_text())[:LONGEST_TITLE] if found else ""


def contains_text(response: httpx.Response, text: str) -> bool:
    """Return whether a response contains a text, in its source or as a browser shows it."""
    if text in response.text:
        return True
    page = _read(response)
    # Browsers show line breaks and non-breaking spaces as spaces.
    return page is not None and _one_line(text) in _one_line(page.get_text())


def _one_line(text: str) -> str:
    return " ".join(text.split())


def readable_parts(response: httpx.Response) -> tuple[list[str], list[str]]:
    """Return the texts of a page's main content, and those of its error messages."""
    page = _read(response)
    if page is None:
        return [], []
    for tag in page.find_all(True):
        if tag.name in NO_CONTENT or hides_content(_style(tag), tag.has_attr("hidden")):
            tag.extract()
    alerts = (_one_line(each) for tag in page.select(ALERTS) for each in tag.stripped_strings)
    content = page.select_one("main, [role=main]") or page
    return list(map(_one_line, content.stripped_strings)), list(dict.fromkeys(alerts))


def is_error_page(response: httpx.Response, missing: httpx.Response) -> bool:
    """Return whether `response` is the app's error page.

    `missing` is the app's response for a nonexistent path, and serves as a sample of the error
    page. `response` matches the sample if both of these conditions hold:
    - The pages have the same HTML tags and headings. The remaining text may differ, because an
      error page may name the exception.
    - The pages share an error phrase, such as "went wrong". Some apps return their start page for
      every unknown path. Without this condition, that start page would count as an error page.
    """
    page, other = _read(response), _read(missing)
    # A single-page app returns the same static file for every URL. If that file contained a hidden
    # error message, every page would match the sample. So a static file, recognized by its
    # Accept-Ranges header, never counts as an error page.
    if page is None or other is None or "accept-ranges" in response.headers:
        return False
    common = _texts(page) & _texts(other)
    return _outline(page) == _outline(other) and any(map(ERROR_WORDS.search, common))


def _outline(page: BeautifulSoup) -> list[str]:
    return [tag.get_text() if tag.name in HEADINGS else tag.name for tag in page.find_all(True)]


def _texts(page: BeautifulSoup) -> set[str]:
    """Remove the links and hidden elements from `page`, and return the remaining texts."""
    for tag in filter(_is_link_or_hidden, page.find_all(True)):
        tag.extract()
    return {text.get_text(strip=True) for text in page.find_all(string=True) if _is_visible(text)}


def _is_link_or_hidden(tag: Tag) -> bool:
    is_closed_dialog = tag.name == "dialog" and not tag.has_attr("open")
    is_hidden_by_default = tag.has_attr("hidden") or is_closed_dialog
    return tag.name in ("a", "noscript") or hides_content(_style(tag), is_hidden_by_default)


def _is_visible(text: PageElement) -> bool:
    """Apply the CSS property `visibility`, for which the nearest element that sets it decides."""
    values = (own_visibility(_style(tag)) for tag in text.parents)
    return next((value for value in values if value is not None), True)


def _style(tag: Tag) -> str:
    return str(tag.get("style") or "")


def hidden_fields(response: httpx.Response, path: str) -> dict[str, str]:
    """Return the hidden fields of the form that posts to `path`, or else of the first POST form.

    The fallback is useful because the CSRF token of one form is normally valid for the other forms
    too.
    """
    forms = _posted_forms(response, path)
    hidden = forms[0].find_all("input", type="hidden") if forms else []
    return {
        str(field["name"]): str(field.get("value") or "") for field in hidden if field.get("name")
    }


class LoginForm(NamedTuple):
    """A login form's target path and field names. The default names are Spring Security's."""

    path: str
    user: str = "username"
    password: str = "password"


def _kind_of(field: Tag) -> str:
    """A script may set the type of a password field, so that visitors can reveal the password."""
    if field.get("autocomplete") == "current-password":
        return "password"
    return str(field.get("type") or "text").lower()


def login_form(response: httpx.Response, path: str = "") -> LoginForm | None:
    """Return the page's login form, preferring a form that posts to `path`."""
    for form in _posted_forms(response, path):
        fields = form.find_all("input", attrs={"name": True})
        kinds = list(map(_kind_of, fields))
        users = [f for f, kind in zip(fields, kinds, strict=True) if kind in ("text", "email")]
        # Require exactly one user field and one password field, to rule out registration forms.
        if len(users) == kinds.count("password") == 1:
            password = fields[kinds.index("password")]
            return LoginForm(_action(form, response), str(users[0]["name"]), str(password["name"]))
    return None


def links(response: httpx.Response) -> list[tuple[str, str]]:
    """Return the target and the text of each link."""
    page = _read(response)
    found = page.find_all("a", href=True) if page else []
    return [(str(link["href"]), _one_line(link.get_text())) for link in found]


def form_paths(response: httpx.Response) -> list[str]:
    """Return the paths that the page's forms post to."""
    return [_action(form, response) for form in _posted_forms(response, "")]


def _posted_forms(response: httpx.Response, path: str) -> list[Tag]:
    """Return the POST forms; a form that posts to `path` comes first."""
    page = _read(response)
    # The first CSS selector of a process takes 0.15 s to compile, which would delay each release.
    forms = page.find_all("form", method=re.compile(r"(?i)^post$")) if page else []
    return sorted(forms, key=lambda form: _action(form, response) != urlsplit(path).path)


def _action(form: Tag, response: httpx.Response) -> str:
    # Use only the path of the form's action, so that a password is never sent to another site.
    action = urljoin(str(response.url), str(form.get("action") or ""))
    return f"/{urlsplit(action).path.lstrip('/')}"
