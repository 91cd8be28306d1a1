"""Entry points that change nothing, and print `key value` lines.

On a host without Python, they run on the control machine (roles/engine/without_python.py).
"""
