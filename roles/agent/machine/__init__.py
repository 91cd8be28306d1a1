"""Wrappers for the host's clock, files, commands, systemd and network, which tests replace."""
