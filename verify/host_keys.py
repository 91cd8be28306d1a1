"""`python -m verify.host_keys`, the released name of `session-cluster host-keys`."""

from session_cluster.verify.host_keys import main

if __name__ == "__main__":
    main()
