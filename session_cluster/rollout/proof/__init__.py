"""Requests pages on the load balancers before and after a change, and compares the responses."""
