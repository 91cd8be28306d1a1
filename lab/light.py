"""Set up light app servers: a small process replaces the JVM, so that one machine runs many."""

from base64 import b64encode
from pathlib import Path
from typing import Any
from zipfile import ZipFile, ZipInfo

from lab.image import ensure_image_upon
from lab.topology import Topology

STAND_IN = Path(__file__).parent / "light_app" / "java"
# Outside the search path, so that a host does not mistake it for its own `java`.
JAVA = "/opt/light/java"
# A release with this text in its JAR answers requests for its page with status 500.
BROKEN = "answers 500"
# With this text, two of its processes can't run on a host.
ALONE = "uses port 9999"
JOURNEY = [
    {"post": "/note", "form": {"text": "{unique}"}},
    {"get": "/note", "shows": "{unique}"},
]


def ensure_light_image(base: str, suite: str) -> str:
    """Return the image's tag, and build it if it is missing. Raises LabError."""
    program = b64encode(STAND_IN.read_bytes()).decode()
    recipe = (
        f"mkdir -p {Path(JAVA).parent} && echo {program} | base64 -d >{JAVA} && chmod 0755 {JAVA}"
    )
    return ensure_image_upon(base, f"{suite}-light", recipe)


def write_light_jar(file: Path, text: str = "") -> None:
    """Write a JAR for the light app; a different text makes a different release."""
    with ZipFile(file, "w") as archive:
        # ZipInfo has a fixed time stamp, so the same text always makes the same release.
        archive.writestr(
            ZipInfo("META-INF/MANIFEST.MF"), "Manifest-Version: 1.0\r\nMain-Class: Light\r\n"
        )
        archive.writestr(ZipInfo("release.txt"), text)


def light_data(topology: Topology, group: str) -> dict[str, Any]:
    """Return the settings that deploy the light app, for the hosts of a group."""
    app = {"java_command": JAVA, "app_jar": str(light_jar(topology))} if group == "app" else {}
    return {"journey": JOURNEY, **app}


def light_jar(topology: Topology) -> Path:
    """Return the path of the JAR for a lab's light app servers."""
    return topology.state / "light.jar"
