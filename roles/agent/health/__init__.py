"""Evaluates a host's health and configuration drift, for `status`, `verify` and the metrics."""
