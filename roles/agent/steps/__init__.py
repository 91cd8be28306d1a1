"""Entry points that change a host. They run one at a time, while the run holds the lock."""
