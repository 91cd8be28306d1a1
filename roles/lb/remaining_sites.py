"""Keeps a load balancer's other sites working when the app's nginx_site file is removed.

The setting nginx_site names the operator's file of server blocks. Besides the app, that file can
contain other sites. The installed copy is deleted by the `retire` command, and when an adoption
(the takeover of a hand-made site) is undone. In both cases, the other sites must move to another
file.

Undoing an adoption also restores the original nginx files. The originals may contain another site
that has since been edited or adopted. Restoring them unchanged would revert that site too. So this
module combines the app's original server blocks with the other sites' current blocks.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from posixpath import dirname

from roles.agent.nginx_marks import REWRITTEN, rewritten_mark
from roles.lb.editing import Edit, edited, replacing
from roles.lb.includes import NginxFiles, matches
from roles.lb.inherited import BEFORE_ALL_MAPS
from roles.lb.old_files import ANY_ENCODING, http_includes
from roles.lb.other_sites import (
    CONTENT,
    IMPLICIT_PORT,
    default_sockets,
    described,
    host_names,
    marking_default,
    other_sites,
    overlapping,
    servers_in,
)
from roles.lb.paths import LbPaths
from roles.lb.syntax import Directive, files_in, parse

# Captures the name of an upstream, log format, variable or zone, which other files may refer to.
DEFINED_NAME = re.compile(
    r"^(?:upstream|log_format) (\S+)|^(?:map|geo|split_clients) .*\$(\w+)$|zone=([\w-]+):"
)


@dataclass(frozen=True)
class InstalledSite:
    """The app's nginx_site as installed on a host; `files` is nginx's whole configuration."""

    paths: LbPaths
    files: NginxFiles

    @cached_property
    def text(self) -> str:
        return dict(self.files).get(self.paths.own_site_link, "")

    @cached_property
    def servers(self) -> list[Directive]:
        return servers_in(self.text)

    @cached_property
    def other_servers(self) -> list[Directive]:
        of_app = [each for each in self.servers if self._belongs_to_app(each)]
        return other_sites(self.servers, of_app, self.files)

    @property
    def app_servers(self) -> list[Directive]:
        return [each for each in self.servers if each not in self.other_servers]

    @property
    def other_texts(self) -> list[str]:
        own = (self.paths.own_site_link, self.paths.site_link, self.paths.upstream_file)
        return [text for path, text in self.files if path not in own]

    def _belongs_to_app(self, block: Directive) -> bool:
        """Return whether a server block or location belongs to the app.

        A block belongs to the app if it refers to the app's upstream or static files. So does the
        block with the server name APP.invalid, which the kit uses for health checks.
        """
        name = self.paths.app_name.replace("-", "[-_]")
        is_used = re.search(rf"(//|\$\{{?){name}[-_](inner|static)\b", block.written)
        return bool(is_used) or self.paths.check_name in host_names([block])

    # The next methods are for `retire`, which deletes the installed nginx_site. The parts that
    # other sites need move to a separate file.

    @cached_property
    def kept_text(self) -> str:
        """Return the part of nginx_site that other sites need; "" if they need nothing."""
        top = (" ".join(each.words) for each in parse(self.text).children)
        defined = {"".join(names) for line in top for names in DEFINED_NAME.findall(line)}
        used = set(re.findall(r"[\w.-]+", " ".join(self.other_texts)))
        if not self.other_servers and not defined & used:
            return ""
        rest, _ = edited(self.text, list(map(replacing, self.app_servers)))
        # Keep the map_hash_* directives too, because the other sites may need them. The deploy
        # moved them from nginx_site into the app's upstream file, which `retire` also deletes.
        sizes = parse(dict(self.files).get(self.paths.upstream_file, "")).named(*BEFORE_ALL_MAPS)
        title = f"# The other sites from the nginx_site of {self.paths.app_name}, which is retired."
        return "\n".join([title, *(each.written for each in sizes), rest.partition("\n")[2]])

    @property
    def kept_file(self) -> str:
        """Return a path for `kept_text` that nginx includes; "" if there is no such path."""
        folders = map(dirname, (self.paths.own_site_link, self.paths.upstream_file))
        choices = (f"{folder}/{self.paths.app_name}.other-sites.conf" for folder in folders)
        patterns = http_includes(self.files)
        return next((path for path in choices if any(matches(p, path) for p in patterns)), "")

    def obstacle_to_retiring(self) -> str | None:
        if self.paths.certificate_file in self.kept_text:
            reason = "which use the app's certificate"
        elif f"//{self.paths.app_name}-acme" in self.kept_text:
            reason = "which use the app's upstream for ACME"
        elif self.kept_text and not self.kept_file:
            reason = "and `nginx -T` shows no folder that nginx would read them from"
        else:
            return None
        return (
            f"{self.paths.own_site_file} also has other sites ({described(self.other_servers)}), "
            f"{reason}. Move their blocks to a file that nginx reads, with their own certificate, "
            "or delete them. Then run this again."
        )

    def retiring_sentences(self) -> Iterator[str]:
        if self.kept_text:
            sites = described(self.other_servers) or "its maps, zones and upstreams"
            yield (
                f"The parts of nginx_site that other sites need ({sites}) move to {self.kept_file}."
            )
        for server in self.app_servers:
            locations = (each for each in server.named("location") if each.named(*CONTENT))
            others = [each.values[-1] for each in locations if not self._belongs_to_app(each)]
            if others := [path for path in others if "acme" not in path]:
                yield f"{described([server])} also stops serving {', '.join(others)}."

    # The methods below are for undoing an adoption, which restores the original nginx files.

    def revised_originals(self, texts: Mapping[str, tuple[str, str]]) -> dict[str, str]:
        """Return revised texts, by path, for the original files that can't be restored unchanged.

        `texts` maps the path of each file that the adoption changed to a pair: the original text
        and the current text. The current text is "" if the adoption removed the file.
        """
        originals = {path: servers_in(original) for path, (original, _) in texts.items()}
        to_restore = self._blocks_to_restore(
            [each for servers in originals.values() for each in servers]
        )
        if not to_restore:
            return {}
        other_blocks, revised = self._other_servers_by_file(originals), {}
        for path, (original, current) in texts.items():
            own_blocks = [each for each in originals[path] if each in to_restore]
            text = self._with_blocks(self._base(original, current), own_blocks + other_blocks[path])
            has_same_directives = _comparable_form(parse(text)) == _comparable_form(parse(original))
            if not has_same_directives or _marks(text) != _marks(original):
                revised[path] = text
        return revised

    def _blocks_to_restore(self, originals: Sequence[Directive]) -> list[Directive]:
        """Return the original server blocks to restore; [] if none of them belongs to the app.

        The original blocks of other sites are not restored, because these sites may have been
        changed since the adoption.
        """
        of_app = overlapping(originals, self.app_servers)
        if not of_app:
            return []
        elsewhere = [each for text in self.other_texts for each in servers_in(text)]
        outdated = {
            *other_sites(originals, of_app, self.files),
            *overlapping(originals, elsewhere + self.other_servers),
        }
        return [each for each in originals if each in of_app or each not in outdated]

    def _other_servers_by_file(
        self, originals: Mapping[str, Sequence[Directive]]
    ) -> dict[str, list[Directive]]:
        """Group the other sites' blocks in nginx_site by the original file that they came from.

        Blocks that were added after the adoption go to the last original file with server blocks.
        """
        last = [path for path in originals if originals[path]][-1]
        assigned: dict[str, list[Directive]] = {path: [] for path in originals}
        for block in self.other_servers:
            origins = (path for path in originals if overlapping([block], originals[path]))
            assigned[next(origins, last)].append(block)
        return assigned

    def _base(self, original: str, current: str) -> str:
        """Return the text to which the restored server blocks are added."""
        current = current.replace(f"{rewritten_mark(self.paths.adopted)}\n", "")
        # Build on the current file if it contains other sites' server blocks, or edits from another
        # app's adoption. Starting from the original file would lose those blocks and edits.
        if servers_in(current) or (current and _marks(current) != _marks(original)):
            return current
        return edited(original, list(map(replacing, servers_in(original))))[0]

    def _with_blocks(self, text: str, blocks: Sequence[Directive]) -> str:
        """Add server blocks to `text`, in the order they have in the installed nginx_site."""

        def position(block: Directive) -> int:
            return min(
                (each.start for each in overlapping(self.servers, [block])), default=len(self.text)
            )

        added = "".join(f"\n{each.written}\n" for each in sorted(blocks, key=position))
        # If the app is now a port's `default_server`, add that option to its restored block too.
        # Otherwise another site could start to get the requests for unknown host names.
        unmarked = default_sockets(self.app_servers) - default_sockets(servers_in(added))
        added, _ = edited(
            added, marking_default(overlapping(servers_in(added), self.app_servers), unmarked)
        )
        end = next((each.end - 1 for each in parse(text).named("http")), len(text))
        return edited(text, [Edit(end, end, added)])[0]


def installed_site(paths: LbPaths, nginx_output: bytes) -> InstalledSite:
    """Parse the output of `nginx -T`.

    A caller that writes a resulting text to a host must encode the text with ANY_ENCODING, which
    reproduces the original bytes.
    """
    return InstalledSite(paths, tuple(files_in(nginx_output.decode(ANY_ENCODING)).items()))


def _marks(text: str) -> set[str]:
    """Return the "# Changed by session-cluster" lines. Each adoption that edits a file adds one."""
    return {line for line in text.splitlines() if line.startswith(REWRITTEN)}


def _comparable_form(block: Directive) -> str:
    """Return a normalized text of a block, ignoring `default_server` and the order of servers."""
    listens = [[w for w in each.values if w != "default_server"] for each in block.named("listen")]
    # `listen 80` alone means the same as no `listen`.
    ignored = block.named("listen") if listens == [[IMPLICIT_PORT]] else []
    inside = [_comparable_form(each) for each in block.children if each not in ignored]
    words = [word for word in block.words if word != "default_server"]
    return f"{words}{{{''.join(sorted(inside) if block.name in ('', 'http') else inside)}}}"
