"""Implements `init --adopt`."""
