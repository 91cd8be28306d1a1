"""The logic of services/hold.py, which holds (delays) requests while their JVM restarts.

The service tells nginx when and where to send each held request. holds.py and choosing.py make
these decisions. Their callers pass in the current time and the functions that probe the network.
"""
