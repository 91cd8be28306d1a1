"""Checks with test sessions that sessions survive a rollout. Start with survival_check.py."""
