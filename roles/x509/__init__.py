"""Reads and validates certificates and keys, for nginx and for Redis."""
