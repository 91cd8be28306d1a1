"""The rehearsal, which tests a new release on copies of live sessions before visitors reach it."""

import re
from collections.abc import Mapping
from dataclasses import replace
from uuid import uuid4

from session_cluster.features.rehearsal.comparison import Rehearsal
from session_cluster.features.rehearsal.copies import (
    COPY_SECONDS,
    Copy,
    RehearsalError,
    delete_copies,
    make_copies,
)
from session_cluster.features.rehearsal.pages import PageRequester
from session_cluster.features.rehearsal.plan import (
    AppAddress,
    ReadabilityResult,
    RehearsalVerdict,
    skipped,
    verdict,
    without_veto,
)
from session_cluster.rollout.plan.limits import Limit
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.accepted_loss import is_loss_accepted, way_to_accept_loss
from session_cluster.shared.visits.followed_session import unreadable
from session_cluster.shared.visits.in_redis import forget
from session_cluster.shared.visits.sessions import session_cookies, session_keys
from session_cluster.shared.visits.visits import Visits

UUID = re.compile("[0-9a-f-]{36}")
ROLLBACK_BREAKS_SESSIONS = "A rollback would break sessions"


def rehearse(run: Run, new: AppAddress, old: AppAddress | None) -> RehearsalVerdict:
    """Test whether the new release can read the live sessions.

    Also warn if the old release can't read the new release's sessions, because a rollback would
    then break these sessions.
    """
    settings, visits = run.settings, Visits(run, new.member, new.port)
    visitor, tried = visits.new_session()
    try:
        if visitor is None:
            return RehearsalVerdict(error=tried.failed)
        cookie, session = _session_of(settings, visitor.cookies)
        path = settings.rehearsal_path or visitor.walk.last_path
        is_encoded = session not in visitor.cookies.values()
        pages = PageRequester(run, path, cookie, is_encoded, str(visitor.client.base_url))
        result = rehearse_with_copies(Rehearsal(pages, new, old), session)
        forget(run, pages.issued)
        if run.command.rolls_back:
            return without_veto(result)
        if old and (error := unreadable(visitor, Visits(run, old.member, old.port))):
            line = (
                f"{ROLLBACK_BREAKS_SESSIONS}: the running release can't read a session that the "
                f"new release has created ({error})."
            )
            result = replace(result, lines=(*result.lines, line), breaks_old_release=True)
        run.record.breaks_old_release |= result.breaks_old_release
        return result
    finally:
        visits.forget()


def _session_of(settings: Settings, cookies: Mapping[str, str]) -> tuple[str | None, str]:
    """Return the name of a visitor's session cookie, and the session ID.

    If the visitor has no session, return None and an unused ID.
    """
    known = session_cookies(settings, cookies)
    found = [
        (name, key.rpartition(":")[2])
        for key, name in session_keys(settings, known or cookies).items()
    ]
    # If the session cookie can't be recognised by its name, recognise it by its value. By default,
    # Spring Session uses a base64-encoded UUID. Ignore a plain UUID, which could be a CSRF token.
    found = [
        (name, session)
        for name, session in found
        if known or (session != cookies[name] and UUID.fullmatch(session))
    ]
    # An error page may also set Tomcat's cookie, whose value is no UUID.
    found = [each for each in found if UUID.fullmatch(each[1])] or found
    # Take the last entry, to prefer the base64-decoded ID. `session_keys` lists a cookie's raw
    # value first, and its decoded value second.
    return found[-1] if found else (None, str(uuid4()))


def rehearse_with_copies(comparison: Rehearsal, own_session: str) -> RehearsalVerdict:
    """Copy sessions, compare the releases, and always delete the copies."""
    run, notes, used = comparison.pages.run, list[str](), None
    copies: list[Copy] = []
    try:
        copies, live = make_copies(run, own_session)
        forward = comparison.forward(copies, own_session)
        back = comparison.back() if run.command.installs_jar else ReadabilityResult()
    except RehearsalError as error:
        # On an external Redis, the app's account may lack permission for the commands that copy
        # sessions. So if the copying has failed, skip the rehearsal instead of failing the deploy.
        if run.settings.redis_address and not copies:
            return skipped(f"{error}. {Limit.REHEARSAL}")
        return RehearsalVerdict(
            error=f"{error}.", advice="To skip it, set rehearsal_sessions to 0."
        )
    finally:
        try:
            used = delete_copies(run)
        except RehearsalError as error:
            notes.append(f"The hosts delete the copies within {COPY_SECONDS} s ({error}).")
    if not copies:
        no_room = f"too little free memory for copies. {Limit.REHEARSAL}"
        reason = no_room if live else "no live sessions."
        return skipped(f"Redis has {reason}")
    if used == 0 and not forward.unreadable:
        return skipped("the page doesn't use the session. Set rehearsal_path, or session_cookie.")
    if partial_copies := sum(copy.is_partial for copy in copies):
        notes.append(
            f"Not rehearsed: attributes with a refresh token, in {partial_copies} of the copies. "
            f"{Limit.REHEARSAL}"
        )
    if back.unreadable:
        notes.append(f"{ROLLBACK_BREAKS_SESSIONS} that the new release has saved: {back.sentence}.")
    tolerated = run.settings.tolerated_sessions(forward.tested)
    if forward.unreadable > tolerated and is_loss_accepted(run):
        tolerated = forward.unreadable
    found = verdict(forward, tolerated, tuple(notes))
    found = replace(found, breaks_old_release=bool(back.unreadable))
    if found.error:
        return replace(found, advice=f"{found.advice} {way_to_accept_loss(run)}")
    return found
