"""Finds out which database migrations a release adds, and which migrations have run."""
