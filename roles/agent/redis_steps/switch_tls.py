"""Opens or closes the TLS port and the plain port of a Redis that several apps may share.

The folder apps/ has a file for each app that uses TLS, with the protocols that the app needs.
"""

from collections.abc import Collection
from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import RedisError
from roles.agent.redis.configuring import directives_in
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.users import ADMIN, user_lines
from roles.agent.slots.candidate import decoded_files

# The protocols that an app needs. It needs both while its servers switch one by one.
PLAIN_ONLY, BOTH, TLS_ONLY = "", "both", "tls"
# Keeps other apps' deploys from closing a port, and makes the app's next deploy repeat the step.
UNFINISHED = "changing"
ANSWER_SECONDS = 20


class DesiredTls(NamedTuple):
    """The app's protocols, and what Redis needs for TLS."""

    protocols: str
    port: int
    replicates: bool
    # The directives for TLS. With "", the installed ones stay for as long as they are needed.
    settings: str
    # The operator's key and certificate. Without them, the host makes its own certificate with the
    # files in `renewal_lines`, and a replica signs it with the primary's `ca`.
    supplied_certificate: str
    renewal_lines: str
    ca: str


def needs_plain_port(own: str, of_others: Collection[str], replicates: bool) -> bool:
    # Sentinel announces only one port, so the kit requires the same setting for all apps there.
    return own != TLS_ONLY or (not replicates and any(each != TLS_ONLY for each in of_others))


def needs_tls_port(own: str, of_others: Collection[str]) -> bool:
    return any(each != PLAIN_ONLY for each in (own, *of_others))


def main(machine: Machine, layout: RedisLayout, app: RedisApp, desired: DesiredTls) -> None:
    host, files, apps = RedisHost(machine, layout), machine.files, f"{layout.redis_tls}/apps"
    for folder in (layout.redis_tls, apps):
        files.make_folder(folder)
    files.write(f"{apps}/{app.app_name}", f"{UNFINISHED}\n", 0o644)
    others = user_lines(files.text(layout.redis_users)).keys() - {
        ADMIN,
        layout.sentinel_user,
        app.app_name,
    }
    of_others = [files.line(f"{apps}/{name}") for name in others]
    if desired.settings:
        _install_certificate(host, desired)
        _set(host, desired, directives_in(desired.settings))
        # Write this only now, because the kit connects to the TLS port as soon as the file exists.
        files.write(layout.redis_tls_settings, desired.settings, 0o644)
    if needs_plain_port(desired.protocols, of_others, desired.replicates):
        _set(host, desired, {"port": str(desired.port)})
        files.remove(layout.redis_only_tls)
    else:
        files.write(layout.redis_only_tls, "port 0\n", 0o644)
        _set(host, desired, {"port": "0"})
    if desired.protocols:
        files.write(f"{apps}/{app.app_name}", f"{desired.protocols}\n", 0o644)
    elif needs_tls_port(desired.protocols, of_others):
        files.remove(f"{apps}/{app.app_name}")
    else:
        _end_tls(host, desired)


def _set(host: RedisHost, desired: DesiredTls, directives: dict[str, str]) -> None:
    """A new host's Redis may not run yet. It then reads the files when it starts."""
    words = [word for pair in directives.items() for word in pair]
    try:
        if host.machine.systemd.is_active(host.layout.redis_server):
            host.redis(desired.port, ANSWER_SECONDS).ask("CONFIG", "SET", *words)
    except RedisError as error:
        raise FailedError(f"Redis rejected {' '.join(words)}: {error}") from None


def _install_certificate(host: RedisHost, desired: DesiredTls) -> None:
    files, layout = host.files, host.layout
    if not desired.supplied_certificate:
        if desired.ca:
            files.write(layout.redis_ca, f"{desired.ca}\n")
        _renew_certificate(host.machine, layout, desired.renewal_lines)
    elif files.text(layout.redis_certificate) != desired.supplied_certificate:
        files.write(
            layout.redis_certificate,
            desired.supplied_certificate,
            0o640,
            group=layout.redis_account,
        )
        # Sentinel reads the certificate only when it starts.
        if host.machine.systemd.is_active(layout.sentinel_service):
            host.machine.systemd.restart(layout.sentinel_service)


def _renew_certificate(machine: Machine, layout: RedisLayout, renewal_lines: str) -> None:
    for path, content in decoded_files(renewal_lines).items():
        machine.files.write(path, content, 0o644)
    machine.systemd.reload()
    machine.commands.require(
        "systemctl", "enable", "--quiet", "--now", f"{layout.redis_renewal}.timer"
    )
    service, began = f"{layout.redis_renewal}.service", machine.clock.now()
    if not machine.systemd.start(service):
        log = "\n".join(machine.systemd.log(service, began)[-12:])
        raise FailedError(f"Redis got no certificate: {log}")


def _end_tls(host: RedisHost, desired: DesiredTls) -> None:
    machine, layout = host.machine, host.layout
    machine.files.remove(layout.redis_tls_settings)
    _set(host, desired, {"tls-port": "0", "tls-replication": "no"})
    machine.commands.run(
        "systemctl", "disable", "--quiet", "--now", f"{layout.redis_renewal}.timer"
    )
    machine.files.remove(*layout.redis_tls_files.split(), layout.redis_tls)
    machine.systemd.reload()
