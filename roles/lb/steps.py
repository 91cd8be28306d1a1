"""Renders nginx's files for each stage of a deploy, and tests or loads them on a load balancer."""

from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from posixpath import dirname

from roles.agent.health.judging import is_other_certificate
from roles.agent.limits import BUSY_TIMEOUT
from roles.agent.nginx_marks import rewritten_mark
from roles.engine.agent import PYTHON_PACKAGE
from roles.engine.declared_script import Script
from roles.engine.installed_files import InstalledFile, checksum, plain
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import change
from roles.engine.steps.run import RoleRun
from roles.lb.backends import Backend
from roles.lb.conflicts import ports_without_default, unused_defaults
from roles.lb.facts import LbFacts
from roles.lb.files import lb_files, lb_fingerprint
from roles.lb.masking import masked_site
from roles.lb.nginx_features import HostNginx, host_nginx
from roles.lb.old_files import keeps_debians_site, remaining_files, removed_files, rewritten_files
from roles.lb.paths import LbPaths
from roles.lb.settings import LbSettings
from roles.lb.site import SiteState, render_own_site
from roles.lb.upstream import ProxiedApp, render_upstream

# It is safe to install "nginx" on a host that has a variant such as nginx-full. The two packages
# are compatible, so the variant stays installed. curl is needed for health checks.
PACKAGES = ("nginx", "curl", PYTHON_PACKAGE)
# How long nginx may take to replace its workers, in seconds.
RELOAD_TIMEOUT = 20
# The timeout for writing, testing, loading and restoring files, in seconds, excluding the drain.
LOAD_TIMEOUT = 60
LbRun = RoleRun[LbSettings, LbFacts]
TRY_NGINX_SCRIPT = Script(
    "roles/lb/scripts/try_nginx.sh",
    inputs="file_lines removed_files rewritten_lines keeps_debians_site",
)
ANNOUNCE_ROUTING_SCRIPT = Script("roles/lb/scripts/announce_routing.sh", inputs="upstream")
LB_SCRIPT = Script(
    "roles/lb/scripts/lb.sh",
    inputs=(
        "file_lines removed_files rewritten_lines keeps_debians_site rewritten_mark "
        "connections open_files fingerprint reload_timeout drain_timeout"
    ),
)


@dataclass(frozen=True)
class TlsFiles:
    """The secret files to write on a load balancer, by path; b"" removes a file.

    The checksums go into nginx's configuration, so that a new certificate or key causes a reload.
    """

    secrets: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    certificate_sum: str = ""
    ticket_sum: str = ""


@dataclass(frozen=True)
class Routing:
    """The backends to configure on the load balancers `lbs`, and the options for nginx's reload.

    With `drains`, `load` waits after the reload until nginx's old workers have finished their
    requests. `is_final` means that all app servers run the desired release and settings.

    `holds_long` lets nginx delay requests for longer than during a normal restart of the app. The
    flag is set when the app must be stopped for a database migration.

    `static` is the version of the static files (the setting static_folder) to serve; "" keeps the
    current version.

    `restored` is used to roll nginx's files back. It maps each path to the file's previous content,
    which is installed instead of the newly rendered content.

    `old_upstreams` has the directives that choose among an adopted app's instances, by load
    balancer. Only the adoption sets it. Later runs keep the installed directives.
    """

    lbs: Sequence[Member]
    backends: Sequence[Backend]
    app: ProxiedApp
    _: KW_ONLY
    drains: bool = False
    is_final: bool = False
    holds_long: bool = False
    static: str = ""
    tls_files: Callable[[Member], TlsFiles] = lambda member: TlsFiles()
    restored: Mapping[str, str | None] = field(default_factory=dict)
    old_upstreams: Mapping[Member, Sequence[str]] = field(default_factory=dict)


def _in_maintenance(run: LbRun, routing: Routing) -> bool:
    """Return whether to serve the maintenance page.

    If a deploy switches the setting `maintenance` on, the page appears with the first reload. If a
    deploy switches the setting off, the page remains until all app servers have been updated.
    """
    is_page_shown = any(run.facts(member).maintenance for member in routing.lbs)
    return run.settings.maintenance or (is_page_shown and not routing.is_final)


def _site_state(run: LbRun, member: Member, routing: Routing) -> SiteState:
    tls = routing.tls_files(member)
    return SiteState(
        maintenance=_in_maintenance(run, routing),
        actuators=routing.app.actuators,
        certificate_sum=tls.certificate_sum,
        ticket_sum=tls.ticket_sum,
        holds_long=routing.holds_long,
        upload_limit_mb=routing.app.upload_limit_mb,
        static=routing.static or run.facts(member).static,
    )


def _peers(member: Member, routing: Routing) -> list[Member]:
    return [lb for lb in routing.lbs if lb != member]


def _nginx(run: LbRun, member: Member) -> HostNginx:
    facts = run.facts(member)
    return replace(host_nginx(facts), files=remaining_files(run.settings, facts))


def _upstream(run: LbRun, member: Member, routing: Routing) -> str:
    # A load balancer that never had the old site follows one that did.
    lbs = (member, *routing.lbs)
    copies = (routing.old_upstreams.get(lb, run.facts(lb).old_upstream) for lb in lbs)
    old_upstream = next((each for each in copies if each), ())
    return render_upstream(run.settings, routing.backends, routing.app, old_upstream)


def _texts(run: LbRun, member: Member, routing: Routing) -> dict[str, str | None]:
    site, peers = _site_state(run, member, routing), _peers(member, routing)
    upstream = _upstream(run, member, routing)
    defaults = ports_without_default(run.settings, run.facts(member))
    texts = lb_files(run.settings, peers, _nginx(run, member), upstream, site, defaults)
    return {**texts, **routing.restored}


def installed_files(run: LbRun, member: Member, routing: Routing) -> list[InstalledFile]:
    """Return the files that a load balancer needs for a routing.

    The list omits nginx.conf, although the kit edits the worker limits in that file.
    """
    texts = _texts(run, member, routing)
    own = run.settings.paths.own_site_file
    return [
        InstalledFile(path, text, masked_site if path == own else plain)
        for path, text in texts.items()
        if text is not None
    ]


def worker_limit_variables(run: LbRun, member: Member) -> dict[str, str]:
    """Return the limits of each nginx worker, as script variables."""
    nginx = host_nginx(run.facts(member))
    return {"connections": str(nginx.connections), "open_files": str(nginx.open_files)}


def fingerprint(run: LbRun, member: Member, routing: Routing) -> str:
    """Return the checksum of the files that a load balancer should have loaded."""
    return lb_fingerprint(_texts(run, member, routing).values(), host_nginx(run.facts(member)))


def loaded_fingerprint(facts: LbFacts) -> str | None:
    """Return the checksum of the files that nginx has loaded; None if that is uncertain."""
    running = facts.nginx_active and facts.site_enabled and not facts.lacks_hold
    serves_other = is_other_certificate(facts.shown_certificate, facts.certificate)
    is_known = running and not serves_other and facts.lb_installed == facts.lb_loaded
    return facts.lb_loaded if is_known else None


def _file_line(mode: str, path: str, content: bytes) -> str:
    """Return a line for lb.sh with a file's mode, path and content.

    If the content is empty, lb.sh removes the file.
    """
    return f"{mode} {path} {b64encode(content).decode()}\n"


def _file_lines(run: LbRun, member: Member, routing: Routing) -> list[str]:
    texts = _texts(run, member, routing)
    texts |= dict.fromkeys(unused_defaults(run.settings, run.facts(member)))
    texts |= routing.restored
    files = {path: (text or "").encode() for path, text in texts.items()}
    secrets = dict(routing.tls_files(member).secrets)
    # Only root may read the operator's nginx file (the setting nginx_site), because that file may
    # contain a password for another backend.
    private = {*secrets, run.settings.paths.own_site_file}
    return [
        _file_line("0600" if path in private else "0644", path, content)
        for path, content in (secrets | files).items()
    ]


def _old_site_variables(run: LbRun, member: Member) -> dict[str, str]:
    """Return the script variables for disabling a hand-made site that the kit is taking over."""
    settings, facts = run.settings, run.facts(member)
    rewritten = rewritten_files(settings, facts).items()
    return {
        "removed_files": " ".join(removed_files(settings, facts)),
        "rewritten_lines": "".join(
            f"{path} {b64encode(text).decode()}\n" for path, text in rewritten
        ),
        "keeps_debians_site": "yes" if keeps_debians_site(settings, facts) else "",
    }


def _with_operator_line_numbers(
    run: LbRun, member: Member, routing: Routing, result: ScriptResult
) -> ScriptResult:
    """Translate the file names and line numbers in nginx's messages.

    The kit installs a rendered copy of the operator's nginx file (the setting nginx_site), so
    nginx's errors refer to the copy. The translated messages refer to the original file.
    """
    settings, nginx = run.settings, _nginx(run, member)
    state = _site_state(run, member, routing)
    own = render_own_site(settings, _peers(member, routing), nginx, state)
    if own is None:
        return result
    link = settings.paths.own_site_link
    return replace(
        result, lines=[own.located(line, link, settings.nginx_site) for line in result.lines]
    )


def has_new_own_site(run: LbRun, member: Member, routing: Routing) -> bool:
    text = _texts(run, member, routing)[run.settings.paths.own_site_file]
    return text is not None and checksum(text) != run.facts(member).own_site_sum


def try_files(run: LbRun, member: Member, routing: Routing) -> ScriptResult:
    """Have nginx test the new files in a copy of its configuration."""
    nginx_folder_prefix = f" {dirname(LbPaths.nginx_conf)}/"
    lines = "".join(
        line for line in _file_lines(run, member, routing) if nginx_folder_prefix in line
    )
    variables = {"file_lines": lines, **_old_site_variables(run, member)}
    result = run.ask(member, TRY_NGINX_SCRIPT, variables, LOAD_TIMEOUT)
    return _with_operator_line_numbers(run, member, routing, result)


def announce(run: LbRun, member: Member, routing: Routing | None) -> ScriptResult:
    """Let a load balancer route sessions to a new JVM before its nginx has reloaded.

    Load balancers don't reload at the same moment. Without this step, a visitor could be misrouted:

    1. Load balancer A reloads, and sends the visitor to a new JVM, which creates a session.
    2. The visitor's next request reaches load balancer B, which doesn't know the new JVM yet.
    3. B sends the request to a JVM that lacks the session.

    This step stores a copy of the new upstream file on the host. nginx then passes requests with an
    unknown session cookie to the kit's helper service, which finds the right JVM in the copy.

    Pass None as `routing` to undo this step.
    """
    upstream = _upstream(run, member, routing) if routing else ""
    timeout = BUSY_TIMEOUT + LOAD_TIMEOUT
    return change(run, run.host(member), ANNOUNCE_ROUTING_SCRIPT, {"upstream": upstream}, timeout)


def load(run: LbRun, member: Member, routing: Routing) -> ScriptResult:
    """Install nginx's files and load them; if that fails, the host restores the previous files."""
    drain_timeout = run.settings.drain_timeout if routing.drains else 0
    variables = {
        "file_lines": "".join(_file_lines(run, member, routing)),
        **_old_site_variables(run, member),
        "rewritten_mark": rewritten_mark(run.settings.paths.adopted),
        **worker_limit_variables(run, member),
        "fingerprint": fingerprint(run, member, routing),
        "reload_timeout": str(RELOAD_TIMEOUT),
        "drain_timeout": str(drain_timeout),
    }
    # The script may first wait for another script of this app to finish. It may then wait for
    # another app's deploy to finish changing nginx. Each wait takes up to BUSY_TIMEOUT.
    timeout = 2 * BUSY_TIMEOUT + LOAD_TIMEOUT + drain_timeout
    return _with_operator_line_numbers(
        run, member, routing, change(run, run.host(member), LB_SCRIPT, variables, timeout)
    )
