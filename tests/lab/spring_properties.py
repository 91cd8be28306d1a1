"""Ask a Spring app on app1 for its properties, and read which of them are documented."""

import json
import re

from lab.topology import PROJECT
from roles.app.spring import canonical
from tests.lab.by_hand import put_jar
from tests.lab.rig import wait_until

PLAIN_PORT = 7000
# These differ with each start, also without the kit.
OF_ONE_START = (
    *("PID", "spring.application.pid", "SYSTEMD_EXEC_PID", "INVOCATION_ID", "JOURNAL_STREAM"),
    *("catalina.base", "catalina.home"),
)


def documented_differences():
    page = (PROJECT / ".github/details/apps.md").read_text(encoding="utf-8")
    section = page.partition("# What differs from `java -jar`")[2].partition("\n#")[0]
    first_cells = " ".join(re.findall(r"(?m)^\|(.*?)\|", section))
    return [canonical(name) for name in (*re.findall("`(.*?)`", first_cells), *OF_ONE_START)]


def effective_properties(rig, url):
    """Return each property's value and source, as Spring itself reports them."""
    sources = json.loads(rig.run("app1", f"curl -sf {url}/actuator/env"))["propertySources"]
    return {
        canonical(name): (json.dumps(found["value"]).strip('"'), source["name"])
        for source in reversed(sources)
        for name, found in source["properties"].items()
        # Java sets it with the first picture, which only the kit's test visitor uploads.
        if name != "sun.font.fontmanager"
    }


def properties_without_the_kit(rig, jar):
    put_jar(rig, "app1", jar, "/srv", jar.name)
    options = f"--server.port={PLAIN_PORT} --spring.profiles.active=prod"
    rig.run(
        "app1",
        f"systemd-run --unit=plain java -XX:TieredStopAtLevel=1 -jar /srv/{jar.name} {options}",
    )
    url = f"http://127.0.0.1:{PLAIN_PORT}"
    wait_until(lambda: effective_properties(rig, url))
    found = effective_properties(rig, url)
    rig.run("app1", "systemctl stop plain")
    return found
