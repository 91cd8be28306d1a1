"""Paths on a load balancer."""

from roles.engine.paths import AppPath
from roles.lb.tls_paths import TlsPaths


class LbPaths(TlsPaths):
    """The app's nginx files, and the nginx files that all sites share."""

    site_file = AppPath("/etc/nginx/sites-available/{app}")
    site_link = AppPath("/etc/nginx/sites-enabled/{app}")
    # The installed copy of the operator's server blocks (the setting nginx_site). These blocks
    # proxy to the kit's server block through the Unix socket `inner_socket`.
    own_site_file = AppPath("/etc/nginx/sites-available/{app}.session-cluster.conf")
    own_site_link = AppPath("/etc/nginx/sites-enabled/{app}.session-cluster.conf")
    inner_socket = AppPath("/run/session-cluster-{app}.socket")
    socket_unit_options = AppPath("/etc/systemd/system/nginx.service.d/session-cluster-{app}.conf")
    # A folder for each version of the static files (the setting static_folder).
    static_releases = AppPath("/var/lib/session-cluster/{app}/static")
    # Backups of nginx files that were edited by hand and then overwritten by the kit.
    edited_files = AppPath("/var/lib/session-cluster/{app}/edited")
    # A folder with the files for restoring a hand-made site that the kit has taken over.
    # roles/agent/adoption/old_apps.py describes the files.
    adopted = AppPath("/var/lib/session-cluster/{app}/adopted")
    upstream_file = AppPath("/etc/nginx/conf.d/{app}-upstream.conf")
    # A folder with one marker file for each outdated routing (nginx's map from cookies to JVMs).
    # After a reload, old nginx workers still use the old routing, which lacks newly started JVMs.
    # So on each request, a worker checks whether its routing is marked as outdated. If so, the
    # worker lets the hold service (see `hold_unit_file`) route requests with unknown cookies.
    outdated_routings = AppPath("/usr/share/{app}/session-cluster-outdated")
    # A copy of the next upstream file, which a deploy writes before any load balancer reloads.
    # Another load balancer may reload first, and send visitors to a new JVM that this host's nginx
    # doesn't know yet. The hold service reads the copy to route these visitors to that JVM. The
    # copy is removed when the new upstream file is installed.
    announced_file = AppPath("/usr/share/{app}/session-cluster-announced.conf")
    error_pages = AppPath("/usr/share/{app}/errors")
    # The hold service, which delays requests while their JVM restarts.
    hold_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-hold.service")
    hold_script = AppPath("/usr/share/{app}/hold.py")
    earlier_hold_script = AppPath("/usr/share/{app}/hold.pl")
    hold_pid_file = AppPath("/run/session-cluster-{app}-hold/pid")
    hold_socket = AppPath("/run/session-cluster-{app}-hold/socket")
    # Exists while the disk of `nginx_temp_folder` is too full for buffering responses.
    full_disk_marker = AppPath("/run/session-cluster-{app}-hold/disk-is-full")
    access_log = AppPath("/var/log/nginx/{app}.access.json.log")
    error_log = AppPath("/var/log/nginx/{app}.error.log")
    # The logrotate configuration and systemd units that rotate both logs when they are large.
    log_limit_file = AppPath("/usr/share/{app}/session-cluster-logrotate.conf")
    log_limit_service = AppPath("/etc/systemd/system/session-cluster-{app}-logs.service")
    log_limit_timer = AppPath("/etc/systemd/system/session-cluster-{app}-logs.timer")
    # The host name for health checks of nginx. Keep the name short, because nginx rejects a server
    # name that doesn't fit into a hash bucket (by default 64 bytes, including overhead).
    check_name = AppPath("{app}.invalid")

    nginx_conf = "/etc/nginx/nginx.conf"
    # Where the nginx of Debian and Ubuntu buffers responses (proxy_temp_path).
    nginx_temp_folder = "/var/lib/nginx/proxy"
    default_site_link = "/etc/nginx/sites-enabled/default"
    # Sets worker_shutdown_timeout. nginx includes this folder outside the http block.
    nginx_shutdown_file = "/etc/nginx/modules-enabled/90-session-cluster.conf"
    # Sets server_names_hash_bucket_size for all sites, if a site has a long host name.
    nginx_names_file = "/etc/nginx/conf.d/session-cluster-names.conf"
    # The default servers for unknown host names; * is the port.
    nginx_default_files = "/etc/nginx/conf.d/session-cluster-default-*.conf"
    # needrestart runs this hook instead of restarting nginx.
    needrestart_hook = "/etc/needrestart/restart.d/nginx.service"
    nginx_unit_options = "/etc/systemd/system/nginx.service.d/session-cluster.conf"


def nginx_default_file(port: int) -> str:
    return LbPaths.nginx_default_files.replace("*", str(port))
