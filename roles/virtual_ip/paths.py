"""keepalived's paths."""

from roles.engine.paths import EnginePaths


class VirtualIpPaths(EnginePaths):
    """The paths of keepalived.conf, which may be the operator's, and of the kit's files."""

    keepalived_conf = "/etc/keepalived/keepalived.conf"
    keepalived_folder = "/etc/keepalived/session-cluster"
    # keepalived's health check of nginx.
    keepalived_check = "/etc/keepalived/session-cluster/nginx-answers"
    # The script that closes the connections to an address that has moved to another host.
    keepalived_let_go = "/etc/keepalived/session-cluster/let-go"
    keepalived_unit_options = "/etc/systemd/system/keepalived.service.d/session-cluster.conf"
    # The host reverts a change to keepalived unless the deploy confirms the change in time. Until
    # then, this folder holds the previous files and the script that restores them.
    virtual_ip_trial = "/run/session-cluster/virtual-ip"


def keepalived_file(address: str) -> str:
    return f"{VirtualIpPaths.keepalived_folder}/{address}.conf"
