"""The kit's logic on the hosts. It needs Python 3.10 and its standard library, and nothing else.

steps/      entry points that change a host; a run sends them, and they wait for the lock
queries/    entry points that only read
services/   entry points that systemd runs, without the control machine
machine/    the clock, files, commands, systemd and the network, which tests replace
earlier_formats/   reads and converts what earlier versions have left
limits.py   the time limits on which runs and hosts must agree

The other folders have the logic. roles/engine/agent.py puts an entry point and the modules that it
imports into one program.
"""
