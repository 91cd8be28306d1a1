"""A rollout's plan: the data model, and the pure functions that decide the steps."""
