"""Implements `check --previous`."""
