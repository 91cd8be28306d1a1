"""Searches the app's logs and nginx's access log on a host."""
