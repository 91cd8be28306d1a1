"""The logic of services/hold.py, which holds (delays) requests while their JVM restarts.

The service tells nginx when and where to send each held request. holds.py and choosing.py make the
decisions, and receive the time and the network probes as arguments.
"""
