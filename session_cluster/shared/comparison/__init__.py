"""Compares the desired settings with the deployed site.

Before a command changes any host, it prints a plan that lists the differences. guards.py refuses
changes that would destroy the site.
"""
