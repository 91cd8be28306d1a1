"""The state of a run (one execution of a command): the hosts' facts, and the desired state."""
