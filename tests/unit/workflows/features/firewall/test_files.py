"""The firewall's rules, also loaded into nftables, and its systemd unit."""

import subprocess
from pathlib import Path

from session_cluster.features.firewall.files import firewall_table, port_filter_files, render_rules
from session_cluster.features.firewall.paths import FirewallPaths
from session_cluster.features.firewall.plan import Service
from session_cluster.features.firewall.settings import FirewallSettings
from tests.unit.doubles.own_network import run_in_own_network
from tests.unit.doubles.role import role_settings

LBS = ["192.0.2.1", "192.0.2.2"]
SERVICES = [
    Service("http_port", "80/tcp", []),
    Service("VRRP", "ip/112", LBS),
    Service("redis_port", "6379/tcp", ["192.0.2.11", "2001:db8::12", "192.0.2.22", "192.0.2.23"]),
]


def test_rules_include_ssh_allow_and_firewall_open() -> None:
    settings = role_settings(
        FirewallSettings,
        ssh_allow=["198.51.100.0/25", "198.51.100.128/25", "2001:db8::/32"],
        firewall_open={9100: ["10.0.0.5"], "51820/udp": []},
    )
    _, *rules = render_rules(settings, [], (22, 2222), asks=True)
    beginning, end = "add rule inet session_cluster input ", " accept comment "
    assert [rule.removeprefix(beginning).partition(end)[0] for rule in rules] == [
        *("ip saddr { 198.51.100.0/24 } tcp dport 22", "ip6 saddr { 2001:db8::/32 } tcp dport 22"),
        "ip saddr { 198.51.100.0/24 } tcp dport 2222",
        "ip6 saddr { 2001:db8::/32 } tcp dport 2222",
        "ip saddr { 10.0.0.5/32 } tcp dport 9100",
        "udp dport 51820",
    ]


def nft(folder: Path, *apps: list[str]) -> subprocess.CompletedProcess[str]:
    """Load the table with these rules twice, in a separate network namespace."""
    for number, app in enumerate(apps):
        (folder / f"{number}.nft").write_text("".join(f"{rule}\n" for rule in app))
    table = folder / "table"
    table.write_text(firewall_table().replace(FirewallPaths.firewall_folder, str(folder)))
    load = f"nft -f {table}"
    return run_in_own_network(f"{load} && {load} && nft list table inet session_cluster")


def test_nftables_accepts_rules_of_several_apps(tmp_path: Path) -> None:
    opened = {"9100": ["10.0.0.0/8", "10.1.0.0/16"]}
    apps = [
        render_rules(
            role_settings(FirewallSettings, app_name=app, firewall_open=opened),
            [*SERVICES, Service("app_port", f"{port}/tcp", LBS)],
            [22],
            asks=True,
        )
        for app, port in {"shop": 8080, "blog": 8081}.items()
    ]
    loaded = nft(tmp_path, *apps)
    assert loaded.returncode == 0, loaded.stderr
    for app in ("shop", "blog"):
        assert loaded.stdout.count(f'comment "{app}: ssh_allow"') == 1
    assert loaded.stdout.count("policy drop") == 1


def test_nftables_rejects_invalid_rule(tmp_path: Path) -> None:
    rule = "add rule inet session_cluster input tcp dport 70000 accept"
    assert nft(tmp_path, [rule]).returncode == 1


def test_systemd_accepts_unit_without_warnings(tmp_path: Path) -> None:
    unit = tmp_path / Path(FirewallPaths.firewall_unit_file).name
    unit.write_text(port_filter_files()[FirewallPaths.firewall_unit_file])
    verified = subprocess.run(
        ["systemd-analyze", "verify", "--recursive-errors=no", "--man=no", str(unit)],
        capture_output=True,
        text=True,
    )
    assert (verified.returncode, verified.stdout, verified.stderr) == (0, "", "")
