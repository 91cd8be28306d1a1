"""Reads what visitors got from a load balancer's access log."""
