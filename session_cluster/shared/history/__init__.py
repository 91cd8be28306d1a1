"""Reads and describes a site's past runs, and the revisions that a rollback can reach."""
