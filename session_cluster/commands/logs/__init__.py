"""Implements `session-cluster logs`."""
