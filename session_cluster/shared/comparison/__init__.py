"""Compares the desired settings with the deployed site.

The plan, which a command prints before it changes a host, lists the differences. guards.py refuses
changes that would destroy the site.
"""
