"""Connects to a deployed site's hosts, for the commands `verify`, `init` and `host-keys`."""
