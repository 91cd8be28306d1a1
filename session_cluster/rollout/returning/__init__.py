"""Checks that sessions survive a rollout, by reusing test sessions. Start with visitors.py."""
