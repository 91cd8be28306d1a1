"""Test visitors: HTTP clients that test a site with a scripted list of requests, the journey."""
