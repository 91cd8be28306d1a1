"""Reads and checks the command line, the inventory and group_data; config.py installs it."""
