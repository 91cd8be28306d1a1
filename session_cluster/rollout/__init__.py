"""Rollouts: planner.py decides the steps from the slots' state, and runner.py carries them out."""
