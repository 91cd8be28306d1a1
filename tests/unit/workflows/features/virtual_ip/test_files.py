"""keepalived's files, and its health check of nginx."""

import subprocess
from pathlib import Path

import pytest

from roles.engine.member import Member
from roles.engine.templates import TEMPLATES
from session_cluster.features.virtual_ip.files import keepalived_files
from session_cluster.features.virtual_ip.paths import VirtualIpPaths, keepalived_file
from session_cluster.features.virtual_ip.plan import VrrpInterfaces
from tests.unit.doubles.lb import lb_settings, site_text

CHECK = TEMPLATES / "keepalived/session-cluster/nginx-answers.sh"


def text_of(lbs: list[str], address: str, lb: int = 0, links: VrrpInterfaces | None = None) -> str:
    members = [Member(each, each) for each in lbs]
    files = keepalived_files(address, members, members[lb], links or VrrpInterfaces("eth0", "eth0"))
    own = {
        VirtualIpPaths.keepalived_check,
        VirtualIpPaths.keepalived_let_go,
        VirtualIpPaths.keepalived_unit_options,
        keepalived_file(address),
    }
    assert set(files) == {VirtualIpPaths.keepalived_conf, *own}
    return files[keepalived_file(address)]


def test_load_balancers_send_vrrp_messages_only_to_each_other() -> None:
    lbs = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
    first, second = (text_of(lbs, "192.0.2.10", lb) for lb in (0, 1))
    assert "unicast_src_ip 192.0.2.1\n    unicast_peer {\n        192.0.2.2\n" in first
    assert "unicast_src_ip 192.0.2.2\n    unicast_peer {\n        192.0.2.1\n" in second
    assert "priority 200\n" in first and "priority 199\n" in second
    assert "unicast_peer {\n        127.0.0.1\n    }" in text_of(lbs[:1], "192.0.2.10")
    assert "unicast_peer {\n        ::1\n    }" in text_of(["2001:db8::1"], "2001:db8::a")


def test_interface_of_virtual_address_is_tracked() -> None:
    text = text_of(["192.0.2.1"], "203.0.113.10", links=VrrpInterfaces("eth0", "eth1"))
    assert "    interface eth0\n" in text
    assert "track_interface {\n        eth1\n" in text and "203.0.113.10 dev eth1\n" in text


@pytest.mark.parametrize("uses_proxy_protocol", [False, True])
def test_health_check_finds_address_and_port_in_site(
    uses_proxy_protocol: bool, tmp_path: Path
) -> None:
    site = site_text(
        lb_settings(
            virtual_ip="192.0.2.10",
            http_port=1,
            proxy_protocol=uses_proxy_protocol,
            trusted_proxies=["192.0.2.0/24"],
        )
    )
    (tmp_path / "site").write_text(site)
    (tmp_path / "others").write_text("server {\n}\n")
    script = CHECK.read_text().replace("/etc/nginx/sites-enabled", str(tmp_path))
    failed = subprocess.run(
        ["bash", "-xc", script, "it", "192.0.2.10"], capture_output=True, text=True
    )
    # Nothing listens on port 1.
    assert failed.returncode == 1
    unused = subprocess.run(["bash", "-c", script, "it", "192.0.2.99"])
    assert unused.returncode == 0
    assert f"at 1{' PROXY' if uses_proxy_protocol else ''}\n" in site
    unreadable = script.replace(str(tmp_path), f"{tmp_path}/nothing")
    assert subprocess.run(["bash", "-c", unreadable, "it", "192.0.2.99"]).returncode == 1
