"""Runs the counter app on this machine."""

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from bench.measure import MeasurementError
from lab.counting import counter_jar
from setup.library import LOADER

WITH_LIBRARY = {"JDK_JAVA_OPTIONS": LOADER}


@contextmanager
def started_counter(variables: Mapping[str, str], *java_options: str) -> Iterator[tuple[int, str]]:
    """Start the app; provide its process and its address."""
    command = ["java", *java_options, "-jar", str(counter_jar("4")), "--server.port=0"]
    command += ["--server.address=127.0.0.1"]
    environment = {**os.environ, **variables}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as app:
        try:
            lines = (re.search(r"started on port (\d+)", line) for line in app.stdout or ())
            if not (started := next(filter(None, lines), None)):
                raise MeasurementError(f"The app did not start: {' '.join(command)}")
            if "SLOT_REPORT" in variables and not os.path.exists(variables["SLOT_REPORT"]):
                raise MeasurementError("The app has not loaded the library.")
            yield app.pid, f"127.0.0.1:{started[1]}"
        finally:
            app.kill()
