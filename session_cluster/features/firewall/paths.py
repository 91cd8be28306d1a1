"""Paths of the firewall."""

from roles.engine.paths import AppPath, EnginePaths


class FirewallPaths(EnginePaths):
    """The nftables table that all apps on a host share, and the app's rules in it."""

    firewall_folder = "/etc/session-cluster/firewall"
    firewall_rules = AppPath("/etc/session-cluster/firewall/{app}.nft")
    # The general firewall's table. While that file is missing, the port filter's table is loaded.
    firewall_table = "/etc/session-cluster/firewall.nft"
    port_filter_table = "/etc/session-cluster/port-filter.nft"
    firewall_loader = "/etc/session-cluster/firewall.sh"
    firewall_unit = "session-cluster-firewall.service"
    firewall_unit_file = "/etc/systemd/system/session-cluster-firewall.service"
    # A drop-in that loads the kit's table again after nftables.service has flushed all tables.
    firewall_hook_file = "/etc/systemd/system/nftables.service.d/session-cluster.conf"
    # Holds the checksum of the nftables table as it was loaded. A different checksum later means
    # that the table has been changed in the kernel.
    firewall_note = "/run/session-cluster/firewall.loaded"
    firewall_trial = "/run/session-cluster/firewall"
