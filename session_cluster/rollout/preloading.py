"""Loads the test visitors' modules while a run waits for its hosts.

They take almost half a second to import, so a run with nothing to do never loads them. Any other
run would load them just before the JVM starts, and so delay a release or a rollback.
"""

from importlib import import_module

from gevent import sleep

MODULES = ("httpx", "httpcore", "PIL.PngImagePlugin", "bs4", "session_cluster.rollout.checks")
# An import blocks all greenlets, so let them answer their hosts in between.
PAUSE_SECONDS = 0.02


def preload_visitors() -> None:
    for name in MODULES:
        sleep(PAUSE_SECONDS)
        import_module(name)
