"""A fake load balancer for lb.sh: a folder, with fake nginx and systemd commands."""

import os
import signal
import subprocess
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import md5
from pathlib import Path

from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from roles.engine.scripts import ScriptResult
from roles.lb.site import ERROR_PAGES
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.playing_nginx import COMMANDS
from tests.unit.doubles.shell_scripts import text_of_script

# The files that the kit changes on a host; all others in the folder belong to the fake commands.
CHANGED = (
    *("nginx.conf", "own.conf", "conf.d", "sites-available", "sites-enabled", "errors"),
    "modules-enabled",
)


def file_line(mode: str, path: str, text: str) -> str:
    """Return a line of lb.sh's variable `file_lines`: a file's mode, path and content."""
    return f"{mode} {path} {b64encode(text.encode()).decode()}\n"


class LbHost:
    """A host with nginx as Debian's package installs it; load() changes it like a deploy."""

    def __init__(self, folder: Path) -> None:
        """Create the host's files; nginx isn't running yet."""
        self.folder, self.state = folder, folder / "state"
        self.nginx_state = folder / "nginx-state"
        for name in ("bin", "conf.d", "sites-available", "sites-enabled"):
            (folder / name).mkdir()
        for command, text in COMMANDS.items():
            (folder / "bin" / command).write_text(text)
            (folder / "bin" / command).chmod(0o755)
        (folder / "own.conf").write_text("events {\n}\n")
        (folder / "own.conf").chmod(0o640)
        (folder / "nginx.conf").symlink_to(folder / "own.conf")
        (folder / "sites-enabled/default").symlink_to(folder / "sites-available/default")
        self.install_debians_site()
        (folder / "journal").touch()
        self.environment = os.environ | {
            "PATH": f"{folder}/bin:{os.environ['PATH']}",
            "PLAY": str(folder),
        }

    def install_debians_site(self) -> None:
        """Create Debian's default site, and the package database with its checksum."""
        file = self.folder / "sites-available/default"
        served = self.folder / "html"
        served.mkdir(exist_ok=True)
        (served / "index.nginx-debian.html").write_text("Welcome to nginx!\n")
        file.write_text(f"Debian's own site\n\t# root /elsewhere;\n\troot {served};\n")
        known = f"\n {file} {md5(file.read_bytes()).hexdigest()}\n"
        (self.folder / "bin/dpkg-query").write_text(f"#!/bin/sh\necho '{known}'\n")
        (self.folder / "bin/dpkg-query").chmod(0o755)

    def start_nginx(self) -> None:
        subprocess.run(
            [self.folder / "bin/systemctl", "restart", "nginx"], env=self.environment, check=True
        )
        self.commands()

    def stop_nginx(self) -> None:
        """Kill nginx's master process; its workers then exit."""
        if (self.folder / "pid").exists():
            master = int((self.folder / "pid").read_text())
            os.kill(master, signal.SIGKILL)
            _wait_for_end(master)
            (self.folder / "pid").unlink()

    def load(self, name: str, **changed: str) -> ScriptResult:
        """Run lb.sh with files that contain `name`; fail if a command prints an error."""
        ended = self.run(name, **changed)
        assert ended.stderr == ""
        return ScriptResult(ended.returncode == 0, ended.stdout.splitlines())

    def run(
        self, name: str, site: str = "", strangers: str = "", secret: str = "", **changed: str
    ) -> subprocess.CompletedProcess[str]:
        texts = {
            "conf.d/site-upstream.conf": f"upstream: {name}\n",
            "sites-available/site": f"site: {name}\n{site}",
            **{f"errors/pages/{status}.html": f"{status}: {name}\n" for status in ERROR_PAGES},
            "conf.d/session-cluster-default-80.conf": strangers,
        }
        secrets = {"secrets/site.pem": secret} if secret else {}
        variables = {
            "file_lines": "".join(
                file_line(mode, f"{self.folder}/{path}", text)
                for mode, files in (("0644", texts), ("0600", secrets))
                for path, text in files.items()
            ),
            "site_file": f"{self.folder}/sites-available/site",
            "site_link": f"{self.folder}/sites-enabled/site",
            "own_site_file": f"{self.folder}/sites-available/own",
            "own_site_link": f"{self.folder}/sites-enabled/own",
            "upstream_file": f"{self.folder}/conf.d/site-upstream.conf",
            "outdated_routings": f"{self.folder}/errors/outdated",
            "inner_socket": f"{self.folder}/inner.socket",
            "edited_files": f"{self.state}/edited",
            "adopted": f"{self.state}/adopted",
            "removed_files": "",
            "keeps_debians_site": "",
            "rewritten_lines": "",
            "rewritten_mark": "rewritten",
            "default_site_link": f"{self.folder}/sites-enabled/default",
            "error_pages": f"{self.folder}/errors/pages",
            "nginx_shutdown_file": f"{self.folder}/modules-enabled/90-session-cluster.conf",
            # Stands for a service that runs, and whose files don't change.
            **dict.fromkeys(("hold_unit_file", "hold_script", "log_limit_timer"), "/dev/null"),
            "nginx_names_file": f"{self.folder}/conf.d/session-cluster-names.conf",
            "nginx_conf": f"{self.folder}/nginx.conf",
            "nginx_state": str(self.nginx_state),
            "connections": str(1024 + len(name)),
            "open_files": "9000",
            "fingerprint": f"sum of {name}",
            "reload_timeout": "20",
            "drain_timeout": "0",
            **hold_lock(self.state),
        }
        return subprocess.run(
            ["sh", "-s"],
            input=text_of_script("lb", variables | changed),
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=30,
        )

    def files(self) -> dict[str, tuple[str, int]]:
        """Return the files and links that the kit may change: content or target, and mode."""
        found = {}
        for name in CHANGED:
            for path in (self.folder / name, *(self.folder / name).rglob("*")):
                if path.is_symlink():
                    found[str(path)] = str(path.readlink()), 0
                elif path.is_file():
                    found[str(path)] = path.read_text(), path.stat().st_mode
        return found

    def at_boot(self) -> str:
        """Return the configuration that nginx would load at the next boot."""
        paths = [*self.folder.glob("conf.d/*.conf"), *self.folder.glob("sites-enabled/*")]
        return "".join(path.read_text() for path in sorted(paths))

    def comes_to_run(self, expected: str) -> bool:
        """Return whether nginx runs with the expected configuration, now or in a few seconds."""
        running = self.folder / "running"

        @retry(
            retry=retry_if_result(lambda found: found != expected),
            stop=stop_after_delay(5),
            wait=wait_fixed(0.01),
            retry_error_callback=lambda _: running.read_text(),
        )
        def read() -> str:
            return running.read_text()

        return read() == expected

    def loaded(self) -> str | None:
        """Return the fingerprint of the last loaded configuration, as stored on the host."""
        file = self.state / "lb"
        return file.read_text().strip() if file.exists() else None

    def commands(self) -> list[str]:
        """Return the systemctl commands that changed something since the last call."""
        file = self.folder / "commands"
        told = file.read_text().splitlines() if file.exists() else []
        file.write_text("")
        return [line for line in told if not line.startswith(("is-active", "show"))]

    @contextmanager
    def foreign_worker(self, title: str) -> Iterator[None]:
        """Run a worker process of another nginx on the host; fail if lb.sh ends it."""
        program = '$0 = shift; $| = 1; print "titled\\n"; <STDIN>'
        with subprocess.Popen(
            ["perl", "-e", program, title], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        ) as worker:
            assert worker.stdout and worker.stdout.readline() == b"titled\n"
            yield
            assert worker.poll() is None


@retry(retry=retry_if_result(bool), stop=stop_after_delay(10), wait=wait_fixed(0.01))
def _wait_for_end(process: int) -> bool:
    status = Path(f"/proc/{process}/stat")
    # It stays a zombie if its parent doesn't wait for it.
    try:
        return status.read_text().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False
