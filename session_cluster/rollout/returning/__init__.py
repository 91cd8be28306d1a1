"""Follows test sessions through a run, along a real visitor's path: cookie, nginx, slot, store.

visitors.py    when the returning visitors come, and what a lost session means for the run
session.py     one visitor's session: getting it, using it, and ending it
routes.py      where a visitor can go after the rollout's steps so far
promises.py    which sessions a plan has promised to keep
"""
