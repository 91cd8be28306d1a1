"""A run: its hosts' facts, and the desired state."""
