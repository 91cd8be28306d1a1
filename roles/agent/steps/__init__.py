"""Entry points that change a host, under the deploy lock."""
