"""Watches a release after its cutover."""
