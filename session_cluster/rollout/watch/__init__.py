"""Monitors a release for errors after its cutover. Start with watching.py."""
