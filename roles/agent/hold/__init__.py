"""The logic of services/hold.py, which tells nginx when and where to send a held request.

holds.py and choosing.py decide, and get the time and the probes as arguments.
"""
