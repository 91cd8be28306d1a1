"""Measures and reports how a run (one execution of a command) affected requests and sessions."""
