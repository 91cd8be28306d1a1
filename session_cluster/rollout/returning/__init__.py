"""Checks that sessions survive a run, with test visitors who return. Start with visitors.py."""
