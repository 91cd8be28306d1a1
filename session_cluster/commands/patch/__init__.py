"""The command `patch`."""
