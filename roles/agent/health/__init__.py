"""Evaluates a host's health and configuration drift.

The commands `status` and `verify` and the Prometheus metrics report the results.
"""
