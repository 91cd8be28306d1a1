"""Counts the app's threads that slow readers block, from the JVMs' thread dumps."""

import shlex

from bench.floors import as_root
from bench.measure import measure_together
from bench.site import Site
from roles.engine.member import Member

# Tomcat's default number of request threads.
THREADS = 200
DUMP_TIMEOUT = 30
HELD = r"""/^"/ { name = $0 }
/SocketWrapper\.doWrite\(/ && name ~ /^"http-nio-/ { held[name] = 1 }
END { for (name in held) count++; print count + 0 }"""


def free_threads(site: Site) -> int:
    """Return how many request threads of all app servers are not blocked by a slow reader."""
    servers = site.target.cluster.app
    blocked = measure_together([_dump(site, server) for server in servers]).outputs
    return THREADS * len(servers) - sum(map(int, blocked))


def _dump(site: Site, server: Member) -> list[str]:
    unit = site.target.paths.active_unit
    # SIGQUIT makes a JVM print a thread dump, which ends with a line about JNI references.
    read_log = f'journalctl --unit={unit} --output=cat --no-pager --after-cursor="$cursor"'
    script = (
        f"cursor=$(journalctl --unit={unit} --lines=0 --show-cursor | sed -n 's/^-- cursor: //p'); "
        f"systemctl kill --kill-whom=main --signal=QUIT {unit}; "
        f"until {read_log} | grep -q '^JNI global ref'; do sleep 0.1; done; "
        f"{read_log} | awk {shlex.quote(HELD)}"
    )
    return as_root(site, server, f"timeout {DUMP_TIMEOUT} sh -c {shlex.quote(script)}")
