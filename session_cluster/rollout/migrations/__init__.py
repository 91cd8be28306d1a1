"""Finds a release's new migrations, and those that have run."""
