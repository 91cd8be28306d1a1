"""The model of a cluster: its hosts, and the combined settings, paths and facts of all roles."""
