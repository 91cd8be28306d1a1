"""Download over HTTP/2 like a browser: with curl, because a reload interrupts httpx."""

import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from secrets import token_bytes
from shlex import quote

from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.site import site_url
from session_cluster.verify.target import Target
from tests.lab.rig import Rig

PAGE = "/note"
MEGABYTES = 4
SECONDS = 60


def send_note(target: Target) -> tuple[bytes, str]:
    """Upload a large note to the first load balancer; return it and the session's cookie."""
    lb, note = target.cluster.lb[0], token_bytes(MEGABYTES * 1_000_000)
    address, certificate = target.visible_address(lb), target.certificate(lb)
    with lb_client(target.cluster.settings, address, None, SECONDS, certificate) as client:
        answer = client.post(PAGE, content=note)
        assert answer.status_code == 200, answer.text
        cookies = "; ".join(f"{name}={value}" for name, value in client.cookies.items())
    return note, cookies


@contextmanager
def downloading(target: Target, folder: Path, cookies: str, count: int) -> Iterator[list[Path]]:
    """Start slow downloads over HTTP/2; at the end, wait and check that they succeed."""
    settings, lb = target.cluster.settings, target.cluster.lb[0]
    address = target.visible_address(lb)
    (folder / "ca.pem").write_bytes(target.certificate(lb) or b"")
    url = f"{site_url(settings, address)}{PAGE}"
    options = [
        *("--silent", "--show-error", "--fail", "--http2", "--limit-rate", "1M"),
        *("--cacert", str(folder / "ca.pem"), "--header", f"Cookie: {cookies}"),
        *("--resolve", f"{settings.site_host}:{settings.visitor_port}:{address}"),
        *("--write-out", "%{http_version}", "--max-time", str(SECONDS)),
    ]
    files = [folder / f"{number}.png" for number in range(count)]
    downloads = [
        subprocess.Popen(["curl", *options, "--output", str(file), url], stdout=subprocess.PIPE)
        for file in files
    ]
    try:
        yield files
        for process in downloads:
            version, _ = process.communicate(timeout=SECONDS)
            assert (process.returncode, version) == (0, b"2"), quote(url)
    finally:
        for process in downloads:
            process.kill()
            process.communicate()


def assert_http2_downloads_are_whole(
    rig: Rig, target: Target, folder: Path, lbs: Sequence[str], reloads: int = 3
) -> None:
    """Reload load balancers during slow downloads over HTTP/2, which must be complete."""
    note, cookies = send_note(target)
    with downloading(target, folder, cookies, count=4) as files:
        for _ in range(reloads):
            for lb in lbs:
                rig.run(lb, "systemctl reload nginx")
    assert [file.read_bytes() == note for file in files] == [True] * len(files)
