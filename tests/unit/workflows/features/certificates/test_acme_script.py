"""acme.sh: its requests to certbot, and the state after a failure; certbot is fake."""

import os
import subprocess
from base64 import b64encode
from dataclasses import dataclass
from pathlib import Path

import pytest

from roles.engine.templates import render
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.shell_scripts import text_of_script

pytestmark = pytest.mark.thorough

CERTBOT = """#!/bin/sh
echo "certbot $*" >>"$PLAY/calls"
line=$(sed -n "$(grep -c ^certbot "$PLAY/calls")p" "$PLAY/answers")
case "$line" in
busy) echo "Another instance of Certbot is already running." && exit 1 ;;
refuses) cat "$PLAY/refusal" && exit 1 ;;
esac
mkdir -p "$PLAY/live"
echo key >"$PLAY/live/privkey.pem"
echo chain >"$PLAY/live/fullchain.pem"
"""
SYSTEMCTL = """#!/bin/sh
case "$1" in
is-active) [ -e "$PLAY/nginx" ] ;;
daemon-reload) ;;
reload) echo "systemctl $*" >>"$PLAY/calls" && [ ! -e "$PLAY/reload-fails" ] ;;
*) echo "systemctl $*" >>"$PLAY/calls" ;;
esac
"""
REFUSAL = """\
Saving debug log to /var/log/letsencrypt/letsencrypt.log
- - - - - - - - - - - - - - - -
An unexpected error occurred:
too many certificates already issued for "example"
Ask for help or search for solutions at https://community.letsencrypt.org.
"""
DIRECTORY = "https://acme.example/directory"
KEEPS_CERTIFICATE = (
    "nginx keeps its current certificate. Fix the cause and run the same deploy again."
)
ENABLE_TIMER = "systemctl enable --quiet --now certbot.timer"
RELOAD = "systemctl reload nginx"


@dataclass
class CertbotHost:
    """A load balancer with a fake certbot, which gives the answers of a test in turn."""

    folder: Path

    def run(self, *answers: str, leads_here: str = "pass", **changes: str) -> tuple[int, list[str]]:
        folder = self.folder
        (folder / "answers").write_text("".join(f"{answer}\n" for answer in answers))
        hook = render(
            "letsencrypt/renewal-hooks/deploy/session-cluster.j2",
            lineage_folder=f"{folder}/live",
            nginx_secrets=f"{folder}/secrets",
            certificate_file=f"{folder}/secrets/site.pem",
            nginx_state=f"{folder}/nginx-state",
            busy_timeout=5,
        )
        variables = {
            "asks": "yes",
            "moves": "",
            "directory": DIRECTORY,
            "email": "",
            "names": "shop.example www.shop.example",
            "acme_challenges": f"{folder}/webroot",
            "lineage": "session-cluster-site",
            "lineage_folder": f"{folder}/live",
            "renewal_hook": f"{folder}/hooks/site",
            "renewal_hook_text": b64encode(hook.encode()).decode(),
            "renewal_retry_file": f"{folder}/retry.conf",
            "renewal_retry_text": b64encode(b"[Service]\n").decode(),
            "leads_here": b64encode(leads_here.encode()).decode(),
            **hold_lock(folder / "state"),
        }
        text = text_of_script("acme", variables | changes).replace("interval=1", "interval=0.1")
        path = f"{folder}/bin:{os.environ['PATH']}"
        result = subprocess.run(
            ["sh", "-s"],
            input=text,
            env=os.environ | {"PATH": path, "PLAY": str(folder)},
            capture_output=True,
            text=True,
            timeout=30,
        )
        assert result.stderr == ""
        return result.returncode, result.stdout.splitlines()

    @property
    def calls(self) -> list[str]:
        calls = self.folder / "calls"
        return calls.read_text().splitlines() if calls.exists() else []

    @property
    def served(self) -> Path:
        """The file that nginx reads."""
        return self.folder / "secrets/site.pem"


@pytest.fixture
def lb(tmp_path: Path) -> CertbotHost:
    (tmp_path / "bin").mkdir()
    for command, text in {"certbot": CERTBOT, "systemctl": SYSTEMCTL}.items():
        (tmp_path / "bin" / command).write_text(text)
        (tmp_path / "bin" / command).chmod(0o755)
    (tmp_path / "nginx").touch()
    (tmp_path / "refusal").write_text(REFUSAL)
    return CertbotHost(tmp_path)


def test_certificate_is_installed_with_key_readable_only_by_root(lb: CertbotHost) -> None:
    assert lb.run() == (0, [])
    timer, request, reload = lb.calls
    assert (timer, reload) == (ENABLE_TIMER, RELOAD)
    assert request == (
        f"certbot certonly --non-interactive --agree-tos --server {DIRECTORY} "
        f"--cert-name session-cluster-site --webroot --webroot-path {lb.folder}/webroot "
        "--key-type ecdsa --renew-with-new-domains --domain shop.example --domain www.shop.example "
        "--register-unsafely-without-email"
    )
    assert lb.served.read_text() == "key\nchain\n"
    assert lb.served.stat().st_mode & 0o777 == 0o600
    assert lb.served.parent.stat().st_mode & 0o777 == 0o700


def test_certbot_gets_email_address_and_replaces_other_authority(lb: CertbotHost) -> None:
    assert lb.run(email="ops@shop.example", moves="yes") == (0, [])
    assert lb.calls[1].endswith(" --force-renewal --email ops@shop.example")


def test_only_renewal_is_set_up_if_certificate_is_valid(lb: CertbotHost) -> None:
    assert lb.run(asks="") == (0, [])
    assert lb.calls == [ENABLE_TIMER] and not lb.served.exists()
    assert os.access(lb.folder / "hooks/site", os.X_OK)


def test_no_certificate_is_requested_if_name_leads_elsewhere(lb: CertbotHost) -> None:
    program = "import sys; print('said of', *sys.argv[2:]); sys.exit(1)"
    output = [
        "no certificate was requested, because of these names:",
        "said of shop.example www.shop.example",
        KEEPS_CERTIFICATE,
    ]
    assert lb.run(leads_here=program) == (1, output)
    assert lb.calls == [ENABLE_TIMER]


def test_error_of_authority_is_reported_and_old_certificate_kept(lb: CertbotHost) -> None:
    lb.served.parent.mkdir()
    lb.served.write_text("before\n")
    assert lb.run("refuses") == (
        1,
        [
            f"{DIRECTORY} issued no certificate:",
            "An unexpected error occurred:",
            'too many certificates already issued for "example"',
            KEEPS_CERTIFICATE,
        ],
    )
    assert lb.served.read_text() == "before\n" and RELOAD not in lb.calls


def test_error_of_authority_is_taken_from_the_log_if_certbot_crashes(lb: CertbotHost) -> None:
    """The output and the log are those of Debian 12's certbot."""
    log, crash = lb.folder / "letsencrypt.log", "AttributeError: can't set attribute\n"
    reason = "urn:ietf:params:acme:error:rateLimited :: too many certificates"
    log.write_text(f"Traceback (most recent call last):\nacme.messages.Error: {reason}\n\n{crash}")
    (lb.folder / "refusal").write_text(f"Saving debug log to {log}\n{crash}")
    code, output = lb.run("refuses")
    assert code == 1 and f"The CA's reason: {reason}" in output


def test_other_running_certbot_is_awaited_until_timeout(lb: CertbotHost) -> None:
    assert lb.run("busy", "busy") == (0, [])
    assert len([call for call in lb.calls if call.startswith("certbot")]) == 3
    code, output = lb.run(*["busy"] * 99, busy_timeout="0")
    assert code == 1 and "Another instance of Certbot is already running." in output


def test_stopped_nginx_is_not_reloaded(lb: CertbotHost) -> None:
    (lb.folder / "nginx").unlink()
    assert lb.run() == (0, [])
    assert RELOAD not in lb.calls and lb.served.exists()


def test_hook_repeats_failed_reload_of_nginx_once(lb: CertbotHost) -> None:
    (lb.folder / "reload-fails").touch()
    code, output = lb.run()
    assert code == 1 and output[0] == "nginx could not load the new certificate:"
    (lb.folder / "reload-fails").unlink()
    path = f"{lb.folder}/bin:{os.environ['PATH']}"
    environment = {"PATH": path, "PLAY": str(lb.folder), "RENEWED_LINEAGE": f"{lb.folder}/live"}
    for reloads in (2, 2):
        subprocess.run([lb.folder / "hooks/site"], env=environment, check=True)
        assert lb.calls.count(RELOAD) == reloads


def test_hook_ignores_other_certificates(lb: CertbotHost) -> None:
    lb.run()
    before = lb.calls
    hook, environment = str(lb.folder / "hooks/site"), {"PATH": "/bin:/usr/bin"}
    for lineage in ({}, {"RENEWED_LINEAGE": "/etc/letsencrypt/live/another"}):
        subprocess.run([hook], env=environment | lineage, check=True)
    assert lb.calls == before
