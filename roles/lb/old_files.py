"""Decides which nginx files an adoption removes or edits.

A file of the old site is removed if no other site needs it and nginx includes it through a
wildcard, such as sites-enabled/*. The old site's other files, such as nginx.conf, are kept. The
adoption deletes only the app's server blocks from the kept files.
"""

from posixpath import dirname

from roles.agent.nginx_marks import REWRITTEN, rewritten_mark
from roles.lb.editing import INDENT, Edit, edited, replacing
from roles.lb.facts import LbFacts
from roles.lb.includes import NginxFiles, http_block, matches, pattern_of
from roles.lb.other_sites import explicit_default_edits, other_sites, overlapping, servers_in
from roles.lb.own_site import with_host_files
from roles.lb.paths import LbPaths
from roles.lb.settings import LbSettings
from roles.lb.syntax import Directive, files_in, parse

# Latin-1 decodes any bytes and encodes them back unchanged, whatever a file's real encoding is.
ANY_ENCODING = "latin-1"


def adopted_files(settings: LbSettings, facts: LbFacts) -> list[str]:
    """Return the old site's files; [] if the adoption is over or the host has no old site."""
    has_old_site = any(site.file in settings.adopt_nginx for site in facts.nginx_sites)
    is_pending = facts.adoption != "done" and (facts.adoption or has_old_site)
    return settings.adopt_nginx if is_pending else []


def keeps_debians_site(settings: LbSettings, facts: LbFacts) -> bool:
    """Return whether Debian's default site stays enabled.

    The default site stays enabled if the app's site is adopted, so that requests for unknown host
    names are served as before.
    """
    return bool(settings.nginx_site and (facts.adoption or adopted_files(settings, facts)))


def must_exist(path: str, files: NginxFiles) -> bool:
    # The marker `REWRITTEN` shows that an earlier adoption has edited the file, possibly for
    # another app. Keep the file, because that app may still use the maps and zones defined in it.
    is_shared = REWRITTEN in dict(files).get(path, "")
    return path == LbPaths.nginx_conf or path in http_includes(files) or is_shared


def staying_servers(settings: LbSettings, facts: LbFacts) -> list[Directive]:
    """Return the server blocks in the old site's files that belong to other sites."""
    adopted, files = adopted_files(settings, facts), _files(facts)
    if not adopted or not settings.own_site:
        return []
    servers = [each for each in http_block(files).named("server") if each.file in adopted]
    of_app = overlapping(servers, with_host_files(settings.own_site, files).servers)
    return other_sites(servers, of_app, files) if of_app else []


def http_includes(files: NginxFiles) -> list[str]:
    return [pattern_of(each) for each in http_block(files).named("include")]


def _files(facts: LbFacts) -> NginxFiles:
    return tuple(facts.nginx_files.items())


def removed_files(settings: LbSettings, facts: LbFacts) -> list[str]:
    shared = {each.file for each in staying_servers(settings, facts)}
    unshared = (path for path in adopted_files(settings, facts) if path not in shared)
    return [path for path in unshared if not must_exist(path, _files(facts))]


def remaining_files(settings: LbSettings, facts: LbFacts) -> NginxFiles:
    """Return the files that nginx will read besides the files that the kit writes for the app."""
    if not settings.nginx_site:
        return ()
    paths = settings.paths
    kit_files = (paths.own_site_link, paths.site_link, paths.upstream_file)
    gone = {*kit_files, *removed_files(settings, facts)}
    return tuple((path, text) for path, text in _files(facts) if path not in gone)


def missing_include_patterns(settings: LbSettings, facts: LbFacts) -> list[str]:
    """Return the `include` patterns that the http block lacks for reading the kit's files.

    The patterns match only the kit's files, so that adding them can't enable another site by
    accident.

    The `retire` command later deletes the kit's files, and nginx rejects an `include` of a missing
    file. nginx does accept a glob that matches nothing. So each path is written as a glob, such as
    sites-enabled/sho[p] for sites-enabled/shop.
    """
    paths, patterns = settings.paths, http_includes(_files(facts))
    if not http_block(_files(facts)).children:
        return []
    app_files = (paths.upstream_file, paths.site_link, paths.own_site_link)
    needed = {
        paths.nginx_names_file: f"{dirname(paths.nginx_names_file)}/session-cluster-*.conf",
        **{path: f"{path[:-1]}[{path[-1]}]" for path in app_files},
    }
    if not settings.nginx_site:
        del needed[paths.own_site_link]
    unread = [
        path
        for path in needed
        if path not in facts.nginx_files and not any(matches(each, path) for each in patterns)
    ]
    # Change nginx.conf only if nginx would otherwise miss one of `app_files`. The files
    # session-cluster-*.conf are optional. They only add default servers and allow long host names.
    return [needed[path] for path in unread] if set(unread) & set(app_files) else []


def rewritten_files(settings: LbSettings, facts: LbFacts) -> dict[str, bytes]:
    """Return the new content of the files that an adoption changes."""
    if not (adopted := adopted_files(settings, facts)):
        return {}
    mark, rewritten = rewritten_mark(settings.paths.adopted), {}
    for path, text in files_in((facts.nginx_output or b"").decode(ANY_ENCODING)).items():
        if mark in text:
            rewritten[path] = text
        elif edits := _edits(settings, facts, path, text, path in adopted):
            rewritten[path] = f"{mark}\n{edited(text, edits)[0]}"
    return {
        path: text.rstrip("\n").encode(ANY_ENCODING) + b"\n" for path, text in rewritten.items()
    }


def _edits(
    settings: LbSettings, facts: LbFacts, path: str, text: str, is_adopted: bool
) -> list[Edit]:
    edits: list[Edit] = []
    if is_adopted and path not in removed_files(settings, facts):
        # Delete the app's server blocks from the file, and keep the blocks of other sites.
        known = [each for each in http_block(_files(facts)).named("server") if each.file == path]
        others, blocks = staying_servers(settings, facts), servers_in(text)
        # `known` and `blocks` list the same server blocks in the same order, but as separate
        # objects. Directives compare by identity, so only those in `known` can match `others`.
        staying = [block for block, same in zip(blocks, known, strict=False) if same in others]
        # Edit `blocks`, because the offsets in `known` may not fit the Latin-1 `text`.
        edits += (replacing(each) for each in blocks if each not in staying)
        edits += explicit_default_edits(staying, _files(facts))
    if path == LbPaths.nginx_conf and (patterns := missing_include_patterns(settings, facts)):
        includes = "".join(f"{INDENT}include {pattern};\n" for pattern in patterns)
        # Add the includes at the end of the http block. nginx uses a port's first server block as
        # the implicit default server, so an earlier include could change that default. Also, an
        # included file can only use a `log_format` that is defined above the include.
        edits += (Edit(each.end - 1, each.end - 1, includes) for each in parse(text).named("http"))
    return edits
