"""keepalived's paths."""

from roles.engine.paths import EnginePaths


class VirtualIpPaths(EnginePaths):
    """The kit owns all these files except keepalived.conf, which the operator may have written."""

    keepalived_conf = "/etc/keepalived/keepalived.conf"
    keepalived_folder = "/etc/keepalived/session-cluster"
    # keepalived's health check of nginx.
    keepalived_check = "/etc/keepalived/session-cluster/nginx-answers"
    # The script that closes the connections to an address that has moved to another host.
    keepalived_let_go = "/etc/keepalived/session-cluster/let-go"
    keepalived_unit_options = "/etc/systemd/system/keepalived.service.d/session-cluster.conf"
    # The folder with keepalived's previous files and a script that restores them. The deploy must
    # confirm each change to keepalived before a timeout. Without the confirmation, the host runs
    # the script.
    virtual_ip_trial = "/run/session-cluster/virtual-ip"


def keepalived_file(address: str) -> str:
    return f"{VirtualIpPaths.keepalived_folder}/{address}.conf"
