"""A fake host for facts.sh: a folder, with a fake systemctl."""

import os
import subprocess
from pathlib import Path

from roles.lb.site import ERROR_PAGES
from session_cluster.shared.cluster.facts import HostFacts, parse_facts
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.run.gathering import OPENS_IPV6_SOCKET
from tests.unit.doubles.fake_app import METRICS, READINESS
from tests.unit.doubles.shell_scripts import text_of_script

SYSTEMCTL = """#!/bin/sh
case "$1 $2" in
"is-active nginx") echo inactive ;;
"show -p") echo "${MAIN_PID:-$PPID}" ;;
esac
"""


class FolderHost:
    """A host whose files are in a folder; `paths` has their paths by script variable."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.paths = {
            name: str(folder / path)
            for name, path in {
                "environment_file": "etc/site.env",
                "configuration": "etc",
                "slots": "state/slots",
                "slot_runtime": "run/site",
                "app_state": "data",
                "audit_log": "log/site.log",
                "properties_file": "etc/application.yml",
                "unit_file": "etc/site.service",
                "current": "current",
                "releases": "releases",
                "healthy": "state/healthy",
                "default_site_link": "nginx/default",
                "site_file": "nginx/site",
                "site_link": "nginx/enabled",
                "upstream_file": "nginx/upstream.conf",
                "needrestart_hook": "needrestart/nginx.service",
                "nginx_conf": "nginx/nginx.conf",
                "state": "state",
                "lock_file": "state/lock",
                "redis_password_file": "etc/redis.password",
                "redis_admin_password_file": "etc/admin.password",
                "another_environment_file": "etc/ANOTHER.env",
                "another_site_link": "nginx/enabled-ANOTHER",
                "sysctl_of_apps": "etc/sysctl.conf",
                "sysctl_of_redis": "etc/sysctl-redis.conf",
                "redis_conf": "etc/redis.conf",
                "redis_settings": "etc/session-cluster.conf",
                "sentinel_password_file": "etc/sentinel.password",
                "sentinel_conf": "etc/sentinel.conf",
                "follower_program": "etc/follow-redis.py",
                "follower_unit_file": "etc/follow-redis.service",
                "redis_users": "etc/users.acl",
                "moved": "state/moved",
                "redis_loaded": "redis/loaded",
                "baseline_mark": "state/baseline",
                "sshd_baseline": "etc/sshd.conf",
                "kernel_baseline": "etc/kernel.conf",
                "redis_tls": "redis/tls",
                "redis_tls_files": "redis/tls/redis.conf",
                "renewal_file": "letsencrypt/renewal.conf",
                "renewal_hook": "letsencrypt/hook",
                "renewal_retry_file": "letsencrypt/retry",
                "firewall_rules": "firewall/site.nft",
                "firewall_table": "firewall.nft",
                "port_filter_table": "port-filter.nft",
                "firewall_loader": "firewall.sh",
                "firewall_unit_file": "etc/firewall.service",
                "firewall_hook_file": "etc/nftables.conf",
                "firewall_note": "firewall.loaded",
                "keepalived_conf": "keepalived/keepalived.conf",
                "keepalived_folder": "keepalived/session-cluster",
                "virtual_ip_trial": "run/virtual-ip",
            }.items()
        }
        systemctl = self.write("bin/systemctl", SYSTEMCTL)
        systemctl.chmod(0o755)

    def write(self, path: str, text: str) -> Path:
        """Write a file with exactly this text, as the scripts do."""
        file = self.folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        return file

    def activate_slot(self, port: int = 1, unit: str = "[Service]\n") -> None:
        self.write("state/slots/blue/checked/record", f"slot_port={port}\nslot_store=sticky\n")
        self.write("state/slots/blue/checked/release", "0123456789ab\n")
        self.write("etc/site@blue.service", unit)
        (self.folder / "state/slots/active").symlink_to("blue")
        (self.folder / "etc/blue.env").symlink_to("site.env")
        (self.folder / "etc/blue.yml").symlink_to("application.yml")

    def facts(
        self,
        app_port: int = 1,
        desired_release: str = "",
        opens_ipv6_socket: str = OPENS_IPV6_SOCKET,
        java_command: str = "",
        hidden_folders: str = "/hidden",
        certificate_key: str = "certificate.pem",
        shown_at: str = "",
        firewall: str = "off",
        folders: str = "/opt /var /etc",
        plain_external_redis: str = "",
        private_targets: str = "",
    ) -> HostFacts:
        """Run facts.sh on the host, and return its result."""
        pages = [f"errors/{status}.html" for status in ERROR_PAGES]
        default_sites = ["nginx/default-80.conf", "nginx/default-443.conf"]
        lb_files = ["nginx/upstream.conf", "nginx/site", *pages, *default_sites]
        # Only root may look into this machine's own /etc/redis.
        usual_paths = {
            name: value.replace("/etc/redis/", f"{self.folder}/etc/")
            for name, value in Paths("site").variables.items()
        }
        variables = {
            **usual_paths,
            **self.paths,
            "lb_files": " ".join(f"{self.folder}/{file}" for file in lb_files),
            "own_includes": "",
            "ports": "1",
            "certificate": f"{self.folder}/certificate.pem",
            "certificate_key": f"{self.folder}/{certificate_key}",
            "ticket_key": f"{self.folder}/tickets.key",
            "shown_at": shown_at,
            "has_proxy_protocol": "",
            "shown_name": "shop.example",
            "opens_ipv6_socket": opens_ipv6_socket,
            "unit": "site.service",
            "url_address": "127.0.0.1",
            "sessions_metric": METRICS,
            "answer_seconds": "2",
            "readiness": f":{app_port}{READINESS}",
            "actuator": f":{app_port}",
            "desired_release": desired_release,
            "java_package": "default-jre-headless",
            "java_command": java_command,
            "hidden_folders": hidden_folders,
            "app_name": "site",
            "plain_external_redis": plain_external_redis,
            "private_targets": private_targets,
            "redis_group": "sessions",
            "session_namespace": "shop",
            "test_session_ids": "",
            "firewall": firewall,
            "folders": folders,
            "packages": "dpkg not-there",
            "firewall_unit": "firewall.service",
            "virtual_ip": "",
            "keepalived_files": " ".join(
                f"{self.folder}/keepalived/session-cluster/{file}"
                for file in ("nginx-answers", "192.0.2.9.conf")
            ),
        }
        environment = os.environ | {
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            "COUNT": f"{self.folder}/counted",
        }
        text = text_of_script("facts", variables)
        ended = subprocess.run(
            ["sh", "-s"], input=text, env=environment, capture_output=True, text=True, check=True
        )
        return parse_facts(ended.stdout.splitlines())
