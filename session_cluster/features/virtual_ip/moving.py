"""Moves the virtual address to another load balancer without breaking connections.

After the move, packets of existing connections arrive at the new holder of the address, which
forwards them to the old holder. The old holder keeps the address on its loopback interface until
these connections have closed.
"""

from collections.abc import Sequence
from ipaddress import ip_address

from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import command, required
from session_cluster.shared.run.run import Run

# The old holder waits up to drain_timeout seconds for its connections to close. Packet forwarding
# must also cover the steps before and after that wait, so it lasts this many seconds longer.
SPARE_SECONDS = 60
# The timeout for another load balancer to take the address. A keepalived that has only just started
# needs a few seconds to do so.
TAKEOVER_SECONDS = 15
PASS_BACK_SCRIPT = Script(
    "session_cluster/features/virtual_ip/scripts/pass_back.sh",
    inputs="virtual_ip family old_holder seconds",
)
GIVE_UP_ADDRESS_SCRIPT = Script(
    "session_cluster/features/virtual_ip/scripts/give_up_address.sh",
    inputs=(
        "virtual_ip family old_holder drain_timeout takeover_seconds address_bits address_in_hex"
    ),
)


def move_address(run: Run, member: Member, lbs: Sequence[Member]) -> None:
    """Stop a load balancer's keepalived, and drain its connections to the virtual address.

    Raises RefusedError if no other load balancer takes over the address.
    """
    settings, facts = run.settings, run.facts(member)
    if not facts.has_address(settings.virtual_ip):
        command(run, member, "systemctl stop keepalived")
        return
    address = ip_address(settings.virtual_ip)
    in_network = (each.network.ip for each in facts.addresses if address in each.network.network)
    variables = {
        "virtual_ip": settings.virtual_ip,
        "family": "ip6" if address.version == 6 else "ip",
        "old_holder": str(next((each for each in in_network if each != address), member.address)),
    }
    seconds = str(settings.drain_timeout + SPARE_SECONDS)
    others = [each for each in lbs if each != member]
    for other in others:
        required(run, other, PASS_BACK_SCRIPT, {**variables, "seconds": seconds})
    drain = {
        "drain_timeout": str(settings.drain_timeout),
        "takeover_seconds": str(TAKEOVER_SECONDS),
        "address_bits": str(address.max_prefixlen),
        "address_in_hex": hex(int(address)),
    }
    for line in required(run, member, GIVE_UP_ADDRESS_SCRIPT, {**variables, **drain}):
        run.host(member).log(line)
    for other in others:
        run.forget(other)
    if not any(run.facts(each).has_address(settings.virtual_ip) for each in others):
        command(run, member, "systemctl start keepalived")
        raise RefusedError(
            f"No load balancer took the virtual address, so {member.name} keeps it: see "
            "`journalctl -u keepalived` on the others."
        )
