"""Sends test requests to nginx on a load balancer, and evaluates the responses."""
