"""Provides nginx's certificate: self-signed, supplied, or from an ACME CA."""
