"""Remove an app from a lab's hosts, while another one stays there."""

from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import Rig

ADMIN = "REDISCLI_AUTH=$(cat /etc/redis/admin.password) redis-cli"
SERVER_COMMANDS = (
    "systemctl stop session-cluster-{app}-archive;"
    " systemctl disable -q --now {app}; rm -rf /etc/systemd/system/{app}[.@]*"
    " && rm -rf /opt/{app} /etc/{app} /var/lib/{app} /var/log/{app} /var/cache/{app}"
    " /var/*/session-cluster*/{app}@* && userdel {app}"
)
# The commands for the hosts of each group.
COMMANDS = {
    "lb": "rm -f /etc/nginx/*/{app} /etc/nginx/*/{app}.pem /etc/nginx/conf.d/{app}-upstream.conf"
    " && (systemctl disable -q --now session-cluster-{app}-hold || true)"
    " && rm -rf /usr/share/{app} && systemctl reload nginx",
    "app": SERVER_COMMANDS,
    "redis": f"rm -f /etc/redis/{{app}}.password && sed -i '/^user {{app}} /d' {Paths.redis_users}"
    f" && {ADMIN} ACL DELUSER {{app}}",
}


def remove_app(rig: Rig, app: str) -> None:
    for host in rig.topology.hosts:
        script = COMMANDS[host.group].format(app=app)
        rig.run(host.name, f"{script} && rm -rf /var/lib/session-cluster/{app}")
