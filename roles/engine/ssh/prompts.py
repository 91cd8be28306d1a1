"""Asks the user for SSH passphrases and passwords, one at a time, and only once per command.

A command opens several connections at once, with paramiko and with ssh, and may open more
connections during a rollout. The ssh processes send their prompts to this module through
SSH_ASKPASS. The user's answers are kept only in memory.
"""

import atexit
import os
import re
import subprocess
import sys
from contextlib import suppress
from functools import cache
from getpass import getpass
from pathlib import Path
from socketserver import StreamRequestHandler, UnixStreamServer
from tempfile import TemporaryDirectory
from threading import Lock, Thread

from roles.engine.known_secrets import remember
from roles.engine.ssh.route import SshRoute

# Matches OpenSSH's prompts for passphrases and passwords. Only the answers to these prompts are
# cached, because any other prompt may ask for a one-time code.
REUSABLE = re.compile(r"Enter passphrase for key .*|\S+@\S+ [Pp]assword: ")
HOST_KEY_QUESTION = "(yes/no"


class Prompts:
    """Shows one prompt at a time, and caches the answers that can be reused."""

    def __init__(self) -> None:
        self.answers: dict[str, str] = {}
        self._lock = Lock()
        self.times_asked = 0
        self._answered = set[tuple[object, str]]()

    def ask(self, login: object, prompt: str) -> str:
        """Return the answer to a prompt, from the cache or else from the user.

        The result is "" if the cache has no usable answer and the user can't be prompted.

        `login` identifies the connection. If a connection sends the same prompt twice, the first
        answer must have been wrong, so the cache is bypassed.
        """
        with self._lock:
            if prompt in self.answers and (login, prompt) not in self._answered:
                answer = self.answers[prompt]
            elif can_prompt():
                self.times_asked += 1
                answer = _ask_user(prompt)
                remember([answer])
            else:
                return ""
            self._answered.add((login, prompt))
            if REUSABLE.fullmatch(prompt):
                self.answers[prompt] = answer
            return answer

    def wait_for_user(self) -> None:
        """Block until the user has answered the current prompt, if there is one."""
        with self._lock:
            pass


PROMPTS = Prompts()


def passphrase_prompt(key_file: str) -> str:
    """Return OpenSSH's exact passphrase prompt, including its truncation of the path.

    Answers are cached by prompt, so the identical text lets paramiko and ssh share one answer.
    """
    return f"Enter passphrase for key '{key_file[:100]}': "


def password_prompts(route: SshRoute) -> tuple[str, str]:
    """Return OpenSSH's prompts for the methods `password` and `keyboard-interactive`."""
    login = f"{route.user}@{route.option('hostkeyalias', route.address)}"
    return f"{login}'s password: ", f"({login}) Password: "


def can_prompt() -> bool:
    return _has_terminal() or bool(_user_askpass())


def _has_terminal() -> bool:
    with suppress(OSError), open("/dev/tty", "rb"):
        return True
    return False


def _user_askpass() -> str:
    """Return the user's SSH_ASKPASS program if ssh would use it (ssh(1)), or else ""."""
    required = os.environ.get("SSH_ASKPASS_REQUIRE")
    is_preferred = required == "prefer" or (required != "never" and not _has_terminal())
    is_used = required == "force" or (is_preferred and "DISPLAY" in os.environ)
    return os.environ.get("SSH_ASKPASS", "") if is_used else ""


def _ask_user(prompt: str) -> str:
    with suppress(EOFError, OSError):
        if program := _user_askpass():
            ended = subprocess.run([program, prompt], capture_output=True, text=True, check=False)
            return ended.stdout.partition("\n")[0]
        return getpass(prompt)
    return ""


def ssh_folder() -> "TemporaryDirectory[str]":
    """Return a private temporary folder for ssh's configuration files and Unix sockets.

    /tmp is preferred, because a socket's path is limited to about 100 characters, and macOS's
    TMPDIR takes up half of that.
    """
    return TemporaryDirectory(prefix="ssh-", dir="/tmp" if os.access("/tmp", os.W_OK) else None)


def ssh_environment() -> dict[str, str]:
    """Return the environment that makes ssh send its prompts to this process.

    The environment is unchanged if the user can't be prompted and no answer is cached.
    """
    if not (can_prompt() or PROMPTS.answers):
        return dict(os.environ)
    return {
        **os.environ,
        "SSH_ASKPASS": str(Path(__file__).with_name("askpass.sh")),
        # OpenSSH before 8.4 ignores this variable, and may prompt the user more than once.
        "SSH_ASKPASS_REQUIRE": "force",
        "SESSION_CLUSTER_PYTHON": sys.executable,
        "SESSION_CLUSTER_PROMPTS": _serve_prompts(),
    }


class _PromptHandler(StreamRequestHandler):
    def handle(self) -> None:
        process, _, prompt = os.fsdecode(self.rfile.read()).partition(" ")
        # Never accept an unknown host key at a prompt, not even the key of a jump host.
        answer = "no" if HOST_KEY_QUESTION in prompt else PROMPTS.ask(process, prompt)
        with suppress(OSError):
            self.wfile.write(os.fsencode(f"{answer}\n"))


class _PromptServer(UnixStreamServer):
    # The ssh processes of all hosts may queue up while the user answers one prompt.
    request_queue_size = 128


@cache
def _serve_prompts() -> str:
    """Start the server for askpass.py, and return its socket path, which is private to the user."""
    folder = ssh_folder()
    atexit.register(folder.cleanup)
    path = f"{folder.name}/prompts"
    Thread(target=_PromptServer(path, _PromptHandler).serve_forever, daemon=True).start()
    return path
