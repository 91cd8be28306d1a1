"""Judges whether the running release survives a new release's database migrations."""
