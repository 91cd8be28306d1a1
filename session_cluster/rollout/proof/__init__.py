"""Asks the site on its load balancers before and after a change, and compares the responses."""
