"""The two slots of an app server; slot.py has their files, changes.py their transitions."""
