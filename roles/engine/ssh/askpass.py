"""Sends ssh's prompt to the running kit (prompts.py), and prints the answer for ssh to read.

ssh starts this program through askpass.sh.
"""

import os
import socket
import sys

if __name__ == "__main__":
    with socket.socket(socket.AF_UNIX) as kit:
        kit.connect(os.environ["SESSION_CLUSTER_PROMPTS"])
        kit.sendall(os.fsencode(f"{os.getppid()} {sys.argv[1]}"))
        kit.shutdown(socket.SHUT_WR)
        sys.stdout.buffer.write(kit.makefile("rb").read())
