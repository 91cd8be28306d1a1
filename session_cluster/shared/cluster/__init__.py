"""The cluster: its hosts, and the roles' settings, paths and facts put together."""
