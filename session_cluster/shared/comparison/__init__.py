"""Compares a run with what the hosts have: for the plan, and to stop what would destroy it."""
