"""Paths on a load balancer."""

from roles.certificates.paths import CertificatePaths
from roles.engine.paths import AppPath


class LbPaths(CertificatePaths):
    """nginx's files: the app's, and those that all sites share."""

    site_file = AppPath("/etc/nginx/sites-available/{app}")
    site_link = AppPath("/etc/nginx/sites-enabled/{app}")
    # The operator's own server blocks, and the socket through which they reach the kit's.
    own_site_file = AppPath("/etc/nginx/sites-available/{app}.session-cluster.conf")
    own_site_link = AppPath("/etc/nginx/sites-enabled/{app}.session-cluster.conf")
    inner_socket = AppPath("/run/session-cluster-{app}.socket")
    socket_unit_options = AppPath("/etc/systemd/system/nginx.service.d/session-cluster-{app}.conf")
    # A folder for each version of static_folder.
    static_releases = AppPath("/var/lib/session-cluster/{app}/static")
    # Copies of nginx's files as they were edited by hand, before a run replaced them.
    edited_files = AppPath("/var/lib/session-cluster/{app}/edited")
    # What an adoption has replaced; roles/agent/adoption/old_apps.py describes the files.
    adopted = AppPath("/var/lib/session-cluster/{app}/adopted")
    upstream_file = AppPath("/etc/nginx/conf.d/{app}-upstream.conf")
    # An empty file for each routing that a newer one has replaced, named by its ID.
    outdated_routings = AppPath("/usr/share/{app}/session-cluster-outdated")
    # The next upstream file, from before any load balancer loads it until this one has.
    announced_file = AppPath("/usr/share/{app}/session-cluster-announced.conf")
    error_pages = AppPath("/usr/share/{app}/errors")
    # The service that holds requests while their slot restarts.
    hold_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-hold.service")
    hold_script = AppPath("/usr/share/{app}/hold.py")
    earlier_hold_script = AppPath("/usr/share/{app}/hold.pl")
    hold_pid_file = AppPath("/run/session-cluster-{app}-hold/pid")
    hold_socket = AppPath("/run/session-cluster-{app}-hold/socket")
    access_log = AppPath("/var/log/nginx/{app}.access.json.log")
    error_log = AppPath("/var/log/nginx/{app}.error.log")
    # The timer that rotates both when they are large.
    log_limit_file = AppPath("/usr/share/{app}/session-cluster-logrotate.conf")
    log_limit_service = AppPath("/etc/systemd/system/session-cluster-{app}-logs.service")
    log_limit_timer = AppPath("/etc/systemd/system/session-cluster-{app}-logs.timer")
    # The host name for health checks of nginx. It is short because nginx has only 64 bytes for a
    # name and its own data.
    check_name = AppPath("{app}.invalid")

    nginx_conf = "/etc/nginx/nginx.conf"
    default_site_link = "/etc/nginx/sites-enabled/default"
    # Included outside the http block.
    nginx_shutdown_file = "/etc/nginx/modules-enabled/90-session-cluster.conf"
    # The bucket size for long host names, once for all sites.
    nginx_names_file = "/etc/nginx/conf.d/session-cluster-names.conf"
    # The default servers for unknown host names; * is the port.
    nginx_default_files = "/etc/nginx/conf.d/session-cluster-default-*.conf"
    nginx_unit_options = "/etc/systemd/system/nginx.service.d/session-cluster.conf"


def nginx_default_file(port: int) -> str:
    return LbPaths.nginx_default_files.replace("*", str(port))
