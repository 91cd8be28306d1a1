"""Reads and validates the command line, the inventory and group_data.

The kit's config.py hooks this code into pyinfra's start-up.
"""
