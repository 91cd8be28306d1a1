"""Imports the kit once, then forks for each run; forked.py is its client.

Each line of its input describes a run, and it answers with the exit code.
"""

import gc
import json
import os
import signal
import sys
from importlib import import_module
from pathlib import Path

ENTRY_POINTS = {"pyinfra": "pyinfra_cli.main", "session-cluster": "session_cluster.command"}
MODULES = {
    # pyinfra comes first, as in a real run, because it patches Python's standard library.
    "pyinfra": (
        "pyinfra_cli.main",
        "session_cluster.commands.deploy.hosts",
        "session_cluster.commands.deploy.rollout",
        "session_cluster.commands.retire.steps",
        "session_cluster.commands.status.showing",
        "session_cluster.runs",
        "session_cluster.shared.output.quiet_run",
        "session_cluster.shared.startup.inputs",
        "session_cluster.command",
        "lab.inventory",
        "httpx",
    ),
    "plain": ("session_cluster.command", "session_cluster.verify.target", "pytest", "httpx"),
}


def run(command, cwd, environment, outputs, timeout):
    # Password prompts use the terminal; a new session has none.
    os.setsid()
    signal.alarm(timeout)
    for number, path in enumerate([os.devnull, *outputs]):
        with open(path, "ab" if number else "rb") as file:
            os.dup2(file.fileno(), number)
    os.chdir(cwd)
    # The kit notes the working directory when it is imported.
    for name, module in list(sys.modules.items()):
        if name.startswith(("roles.", "session_cluster.")) and "BASE" in vars(module):
            module.BASE = Path.cwd()
    sys.argv = command
    os.environ.clear()
    os.environ.update(environment)
    if "gevent" in sys.modules:
        sys.modules["gevent"].reinit()
    sys.exit(import_module(ENTRY_POINTS[command[0]]).main())


def serve(kind):
    # gevent's replacements would start an event loop, which all runs would share.
    fork, waitpid = os.fork, os.waitpid
    gc.disable()
    for name in MODULES[kind]:
        import_module(name)
    if kind == "plain":
        forked = import_module("tests.unit.doubles.forked")
        forked.IDLE_SERVERS["pyinfra"].append(forked.start_server("pyinfra"))
        import_module("roles.engine.inventory_file").run_kit = forked.run_kit
    # Otherwise each run's garbage collector would touch, and so copy, all pages of memory.
    gc.freeze()
    gc.enable()
    for line in sys.stdin:
        process = fork()
        if process == 0:
            run(**json.loads(line))
        print(os.waitstatus_to_exitcode(waitpid(process, 0)[1]), flush=True)


if __name__ == "__main__":
    serve(sys.argv[1])
