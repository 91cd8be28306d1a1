"""Configures, observes and fails over Redis and Sentinel.

client.py        the client through which all other modules talk to Redis and Sentinel
layout.py        the paths and names on a Redis host
host.py          reads this host's files, and logs in to its Redis and Sentinel
targets.py       logs in to the Redis that has an app's sessions, which may be external
sessions.py      how Spring Session stores sessions
users.py         the ACL files and the passwords
configuring.py   decides how Redis gets its configuration, and applies it
sentinel.py      configures Sentinel
found.py         the facts about a Redis that the kit didn't set up
evictions.py     decides whether Redis has recently evicted keys
room.py          keeps room for sessions in a Redis that also has caches
failover.py      what a host does when Sentinel reports a failover or a network partition
hand_over.py     the planned failover
following.py     decides which of the app's connections lead to a former primary
"""
