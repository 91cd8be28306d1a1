"""Manages the slots of an app server: its two JVM instances, blue and green.

slot.py describes a slot's files, and changes.py implements the state transitions.
"""
