"""Searches the app's journal and nginx's access log on a host, for `session-cluster logs`."""
