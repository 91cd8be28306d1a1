"""Compares the desired settings with the deployed site.

The plan lists the differences, and guards refuse changes that would destroy the site.
"""
