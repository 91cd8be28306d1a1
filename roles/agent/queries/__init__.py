"""Entry points that report a host's state, mostly as `key value` lines.

If a host has no Python, they run on the control machine (roles/engine/without_python.py).
"""
