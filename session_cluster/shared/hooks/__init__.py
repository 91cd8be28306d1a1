"""Runs the operator's shell commands before and after a rollout."""
