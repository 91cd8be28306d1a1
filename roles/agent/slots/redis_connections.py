"""Closes the connections to an unreachable Redis host, so that the app reconnects.

By default, Linux retransmits for 15 minutes before it closes a dead connection. Spring Boot has no
property for that timeout. Lowering net.ipv4.tcp_retries2 would affect all of the app server's
connections, including those of visitors, SSH and the database.
"""

import re
from collections.abc import Iterator

from roles.agent.machine.machine import Machine
from roles.agent.slots.environment import redis_places
from roles.agent.slots.environment_file import read_environment
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slots

# How long a connection may wait for a TCP acknowledgement before it is closed. Connections are
# checked once per second, so closing can take about a second longer.
SILENT_SECONDS = 5
# Matches the output of `ss` if the kernel has retransmitted at least once.
RETRYING = re.compile(r"timer:\((on|persist),[^,]*,[1-9]")
ADDRESS = re.compile(r"[\d.]+|\[.*\]")


class RedisConnections:
    """Tracks how long each connection to Redis has waited for a TCP acknowledgement."""

    def __init__(self, machine: Machine, layout: Layout, follower_unit_file: str) -> None:
        self._machine, self._layout, self._follower_unit_file = machine, layout, follower_unit_file
        self._waiting_since: dict[tuple[str, ...], float] = {}
        self._counters: list[str] = []

    def look(self) -> None:
        if not self._has_had_traffic() and not self._waiting_since:
            return
        before, self._waiting_since = self._waiting_since, {}
        now = self._machine.clock.now()
        for line in self._connections():
            _, unacknowledged, source, target, *_ = line.split()
            if unacknowledged == "0":
                continue
            # The key includes bytes_acked, so any progress restarts the timer.
            key = (source, target, *re.findall(r"bytes_acked:\d+", line))
            since = before.get(key, now)
            if now - since >= SILENT_SECONDS and RETRYING.search(line):
                self._close(source, target)
            else:
                self._waiting_since[key] = since

    def _has_had_traffic(self) -> bool:
        """Return whether the TCP counters have changed, so that an idle host needn't run `ss`."""
        before = self._counters
        self._counters = re.findall("Tcp: .*", self._machine.files.text("/proc/net/snmp"))
        return self._counters != before

    def _connections(self) -> list[str]:
        if not (to_redis := " or ".join(sorted(set(self._filters())))):
            return []
        listing = ("ss", "-HOtnoi", "state", "established", f"( {to_redis} )")
        return self._machine.commands.output(*listing).splitlines()

    def _filters(self) -> Iterator[str]:
        """Yield an `ss` filter for each remote Redis and Sentinel that either JVM uses."""
        files = self._machine.files
        # With Sentinel, the app's environment has the Sentinels' ports but lacks Redis's port. The
        # service follow_redis.py also runs on this host, and gets Redis's port from its
        # systemd unit. Read the port from that unit file.
        other_ports = re.findall(r"REDIS_PORT=(\d+)", files.text(self._follower_unit_file))
        for slot in read_slots(files, self._layout):
            environment = read_environment(files, slot.environment)
            local = (environment.value("SERVER_ADDRESS"), "127.0.0.1", "::1", "localhost")
            for place in redis_places(environment):
                host, _, own_port = place.rpartition(":")
                if host.strip("[]") in local:
                    continue
                for port in (own_port, *other_ports):
                    # If Redis is configured by host name, filter by port only. After a failover,
                    # the name resolves to the new host. A filter by name would then miss the
                    # connections to the old, unreachable host.
                    yield f"dst {host}:{port}" if ADDRESS.fullmatch(host) else f"dport = :{port}"

    def _close(self, source: str, target: str) -> None:
        closed = self._machine.commands.output("ss", "-HKtn", f"src {source} and dst {target}")
        result = "is closed" if closed else "could not be closed with `ss --kill`"
        self._machine.say(f"Redis at {target} doesn't answer; the connection {result}")
