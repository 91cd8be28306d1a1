"""Lengthens the moment of a reload in which nginx's old and new workers both accept connections."""

import shlex
from contextlib import contextmanager

# The master starts the new workers, and tells the old ones to leave 0.1 s later.
PAUSE_MASTER = """
master=$(cat /run/nginx.pid)
workers() { wc -w </proc/$master/task/$master/children; }
trap 'kill -CONT $master; exit' TERM
usual=$(workers)
while :; do
    until [ $(workers) -gt $usual ]; do sleep 0.02; done
    kill -STOP $master
    sleep 2
    kill -CONT $master
    until [ $(workers) -le $usual ]; do sleep 0.02; done
done
"""


@contextmanager
def slow_reloads(rig, host):
    """Pause nginx's master in each reload, as a busy host may."""
    # systemd would replace the variables of a command line.
    rig.run(host, f"echo {shlex.quote(PAUSE_MASTER)} >/run/slow-reloads.sh")
    rig.run(host, "systemd-run -q --collect --unit slow-reloads sh /run/slow-reloads.sh")
    try:
        yield
    finally:
        rig.run(host, "systemctl stop slow-reloads")
