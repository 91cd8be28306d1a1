"""The agent: the kit's code on the hosts. It needs only Python 3.10 and the standard library.

steps/             entry points that change a host, under the deploy lock
redis_steps/       the same for Redis, which the apps of a host share
queries/           entry points that report a host's state
services/          entry points that systemd runs, without the control machine
machine/           access to the clock, files, commands, systemd and network; tests replace it
earlier_formats/   reads and converts the state that previous kit versions have written
limits.py          the timeouts that the control machine and the hosts must agree on

The remaining packages contain the logic that the entry points call. roles/engine/agent.py bundles
an entry point and its imports into one program, which the control machine sends to the host.
"""
