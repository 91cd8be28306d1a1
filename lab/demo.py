"""Start a lab, swap a site to clustered, and verify it: python -m lab.demo [SET_UP_SECONDS]."""

import sys
from time import monotonic

from rich.console import Console
from rich.panel import Panel

from lab.commands import BIN, LAB_INVENTORY, lab_environment, run_process
from lab.errors import LabError
from lab.image import ensure_image
from lab.lab import Lab
from lab.lifecycle import bring_up
from lab.phases import Phases
from lab.story import Visitor, fields, listing, server_of
from lab.topology import Topology, read_topology

# The demo uses the kit's default settings.
NAMESPACE = "spring:session"
RESTART_SECONDS = 180


def main() -> None:
    """Run the demo; if a step fails, print how to fix it and exit with code 1."""
    console = Console(highlight=False)
    phases = Phases(console)
    try:
        if len(sys.argv) > 1:
            phases.done("Install what is missing", float(sys.argv[1]))
        _demo(read_topology(), phases)
    except LabError as error:
        console.print(str(error), style="red", markup=False)
        sys.exit(1)


def _demo(topology: Topology, phases: Phases) -> None:
    console, environment = phases.console, lab_environment(topology)
    phases.run("Build the sample app", ["setup/sample-app.sh", "package", "boot4"], environment)
    # Without a spinner, which would overwrite sudo's question for a password.
    started = monotonic()
    ensure_image(topology.suite)
    phases.done("Get the image of a bare host", monotonic() - started)
    with phases.phase(f"Start the lab of {len(topology.hosts)} bare hosts"):
        bring_up(topology)
    lab = Lab(topology)
    deploy = [str(BIN / "pyinfra"), "-y", str(LAB_INVENTORY), "deploy.py"]
    phases.run("Deploy sticky over SSH", [*deploy, "--data=session_profile=sticky"], environment)
    visitor = Visitor(lab)
    visitor.upload()
    server = server_of(lab, visitor)
    phases.run("Change the flag to clustered", deploy, environment)
    story = _after_the_swap(lab, visitor, server)
    verify = [str(BIN / "pytest"), "-q", "tests/verify", "--inventory", str(LAB_INVENTORY)]
    evidence = phases.run("Verify", verify, environment)
    with phases.phase(f"Kill the JVM on {server}"):
        # A request that reaches the JVM while it dies would fail.
        lab.run(server, "jvm=$(pgrep -o java); kill -9 $jvm; tail --pid=$jvm -s 0.1 -f /dev/null")
        _require_picture(visitor, f"the kill of the JVM on {server}")
    with phases.phase("Wait until systemd has restarted it"):
        _wait_until_healthy(topology)
    story.append(f"The JVM on {server} was killed, and the visitor still has the same picture.")
    console.print(Panel(evidence[evidence.index("===") :].strip(), title="Verification"))
    console.print(Panel("\n".join(story), title="A session moves into Redis"))
    console.print(phases.table())
    console.print(f"The site: [bold]{lab.url}/image[/]    To remove the lab: make lab-down")


def _wait_until_healthy(topology: Topology) -> None:
    """The README's next commands expect a site with both servers."""
    check = [str(BIN / "session-cluster"), "status", "--check", str(LAB_INVENTORY)]
    deadline = monotonic() + RESTART_SECONDS
    while (ended := run_process(check, lab_environment(topology))).returncode:
        if monotonic() > deadline:
            raise LabError(f"The site has not recovered in {RESTART_SECONDS} s: {ended.stdout}")


def _after_the_swap(lab: Lab, visitor: Visitor, server: str) -> list[str]:
    # Before the visitor's next request, which could not have made the key.
    keys = listing(lab, NAMESPACE)
    _require_picture(visitor, "the swap")
    key = f"{NAMESPACE}:sessions:{visitor.cookie_in_memory}"
    if key not in keys:
        raise LabError(f"After the swap, Redis lacks {key}. It has: {keys}")
    return [
        f"In sticky, a visitor has uploaded a picture into the memory of {server}.",
        "",
        "After the swap to clustered, Redis has that visitor's session:",
        key,
        fields(lab, key),
        "",
    ]


def _require_picture(visitor: Visitor, event: str) -> None:
    # Twice, because the servers take turns.
    if found := visitor.missing_picture() or visitor.missing_picture():
        raise LabError(f"After {event}, the visitor gets {found} instead of the picture.")


if __name__ == "__main__":
    main()
