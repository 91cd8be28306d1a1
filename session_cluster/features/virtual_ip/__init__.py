"""Moves the site's address between the load balancers, with keepalived."""
