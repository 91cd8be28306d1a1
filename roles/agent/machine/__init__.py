"""What the agent knows of its host. All other code reaches the host only through these."""
