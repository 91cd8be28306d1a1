"""Lets the sample app save sessions with the library of released versions, and stores the files.

python -m tests.samples.collect_sessions VERSION...
"""

import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx

from lab.versions import export
from roles.app.artifact import read_artifact
from roles.app.files import render_environment
from setup.library import SOURCES
from tests.apps.local_app import local_app
from tests.apps.local_slot import HERE, SLOT_ID
from tests.lab.releases import with_classes
from tests.unit.doubles.environments import PEERS, app_settings, variables_in

COMMITS = {
    "0.2.0": "264c74bc",
    "0.3.0": "c077cf9f",
    "0.4.0": "d9b26dd5",
    "0.5.0": "e99301da",
    "0.6.0": "228ce051",
    "0.7.0": "0d7eebce",
    "0.8.0": "c37b845e",
}
CLASSES = (
    Path(__file__).with_name("Shopping.java"),
    SOURCES / "src/test/java/kit/sample/StoredCart.java",
)


def collect(version, folder):
    with_classes(jar := folder / "app.jar", *CLASSES)
    sticky = app_settings(session_profile="sticky")
    variables = variables_in(render_environment(sticky, HERE, PEERS, {}, read_artifact(jar)))
    variables |= {
        "SPRING_CONFIG_ADDITIONALLOCATION": f"file:{folder}/",
        "SLOT_ID": SLOT_ID,
        "SLOT_REPORT": str(folder / "report"),
        "SERVER_SERVLET_SESSION_STOREDIR": str(folder),
    }
    loader = export(COMMITS[version], folder / "kit") / "roles/app/library/loader.jar"
    if loader.exists():
        variables["JDK_JAVA_OPTIONS"] = f"-javaagent:{loader}"
    else:
        variables["SERVER_SERVLET_SESSION_PERSISTENT"] = "true"
    extract = ["-Djarmode=tools", "-jar", jar, "extract", "--destination", folder / "unpacked"]
    subprocess.run(["java", *extract], check=True)
    with local_app(folder, folder / "unpacked/app.jar", environment=variables) as url:
        for _ in range(3):
            httpx.get(url, timeout=60).raise_for_status()
    sample = SOURCES / f"src/test/resources/saved-sessions/{version}.ser"
    shutil.copyfile(folder / "SESSIONS.ser", sample)


if __name__ == "__main__":
    for wanted in sys.argv[1:]:
        with TemporaryDirectory() as temporary:
            collect(wanted, Path(temporary))
