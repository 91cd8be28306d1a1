"""Prepares the hosts for a rollout, and passes each role what it needs."""
