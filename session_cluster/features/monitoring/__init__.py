"""Writes each host's metrics for node_exporter."""
