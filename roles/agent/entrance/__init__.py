"""Requests the site on a load balancer, where visitors enter it."""
