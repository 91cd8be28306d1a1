"""Imports pyinfra and the kit once, then forks for each run; warm.py is its client.

Each line of its input describes a run, and it answers with the exit code.
"""

import gc
import json
import os
import sys
from importlib import import_module

# pyinfra comes first, as in a real run, because it patches Python's standard library.
MODULES = (
    "pyinfra_cli.main",
    "session_cluster.shared.output.quiet_run",
    "session_cluster.commands.retire.steps",
    "session_cluster.commands.deploy.rollout",
    "session_cluster.runs",
    "session_cluster.shared.startup.inputs",
    "session_cluster.commands.status.showing",
    "session_cluster.commands.deploy.hosts",
    "lab.inventory",
    "httpx",
)


def run_pyinfra(command, environment, folder):
    for number, name in enumerate(("stdin", "stdout", "stderr")):
        with open(f"{folder}/{name}", "w+b") as file:
            os.dup2(file.fileno(), number)
    sys.argv = command
    os.environ.clear()
    os.environ.update(environment)
    import_module("gevent").reinit()
    sys.exit(import_module("pyinfra_cli.main").main())


def serve():
    # gevent's replacements would start an event loop, which all runs would share.
    fork, waitpid = os.fork, os.waitpid
    for name in MODULES:
        import_module(name)
    # Otherwise each run's garbage collector would touch, and so copy, all pages of memory.
    gc.freeze()
    for line in sys.stdin:
        process = fork()
        if process == 0:
            run_pyinfra(**json.loads(line))
        print(os.waitstatus_to_exitcode(waitpid(process, 0)[1]), flush=True)


if __name__ == "__main__":
    serve()
