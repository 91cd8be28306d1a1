"""This machine reaches the site's port, which all checks with a test visitor need."""

from roles.engine.member import Member
from session_cluster.shared.cluster.connections import opening_advice
from session_cluster.shared.visits.site import reason
from session_cluster.verify.target import Target
from tests.verify.evidence import fail_check
from tests.verify.smoke import curl_command


def test_this_machine_reaches_the_site(
    target: Target, lb: Member, port_error: OSError | None
) -> None:
    if port_error is None:
        return
    settings = target.cluster.settings
    advice = "nginx does not run."
    if target.host(lb).service("nginx").is_running:
        advice = opening_advice(target.ask, lb, settings.listen_ports, None)
    fail_check(
        lb.name,
        f"this machine can connect to port {settings.visitor_port}, to check the sessions",
        expected="a connection",
        found=f"{reason(port_error)}. {advice}",
        command=curl_command(target, lb),
    )
