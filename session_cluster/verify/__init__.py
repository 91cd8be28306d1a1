"""Access to a deployed site, for `verify`, `init` and `host-keys`."""
