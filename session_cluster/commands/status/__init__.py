"""The `status` command, and the health checks that other commands share with it."""
