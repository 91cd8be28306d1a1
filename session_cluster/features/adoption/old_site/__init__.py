"""Reads a site that was set up by hand, for `init --adopt`."""
