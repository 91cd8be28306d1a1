"""Parses and analyses nginx's access log on a load balancer."""
