"""Queries that report a host's state, mostly as `key value` lines.

A query normally runs on the host. If the host has no Python, the query runs on the control machine
and inspects the host over SSH (roles/engine/without_python.py).
"""
