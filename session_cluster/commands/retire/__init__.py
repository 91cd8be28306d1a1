"""`retire`: cleans up a host that has left the inventory."""
