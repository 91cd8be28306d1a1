#!/usr/bin/python3
"""Runs the browser in $BROWSER so that it can't watch this machine's addresses.

Each lab adds and removes addresses, and Chromium then aborts its requests with ERR_NETWORK_CHANGED.
No flag turns that off. Without a netlink socket, it assumes that the network stays as it is.

The system's Python runs this file, because Debian's python3-seccomp is not in the .venv.
"""

import errno
import os
import socket
import sys

import seccomp

PROGRAM = os.environ.pop("BROWSER")

rules = seccomp.SyscallFilter(seccomp.ALLOW)
rules.add_rule(
    seccomp.ERRNO(errno.EAFNOSUPPORT), "socket", seccomp.Arg(0, seccomp.EQ, socket.AF_NETLINK)
)
rules.load()
os.execvp(PROGRAM, [PROGRAM, *sys.argv[1:]])
