"""Debian's Prometheus on app1, with the kit's alerts but without their waiting times."""

import json
import re
import shlex

from tenacity import retry, stop_after_delay, wait_fixed

from roles.engine.templates import TEMPLATES
from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import APP, Rig

PATHS = Paths(APP)
FOLDER = "/var/lib/prometheus/node-exporter"
RULES = (TEMPLATES / "prometheus/session-cluster.rules.yml").read_text()
CONSOLE = "consoles/session-cluster.html"
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends"


def start_prometheus(rig: Rig, hosts: list[str]) -> None:
    for host in hosts:
        rig.run(
            host, f"{INSTALL} prometheus-node-exporter; systemctl start prometheus-node-exporter"
        )
    targets = [{"targets": [f"{rig.address(host)}:9100" for host in hosts]}]
    job = {"job_name": "node", "params": {"collect[]": ["textfile"]}, "static_configs": targets}
    often = {"scrape_interval": "2s", "evaluation_interval": "2s"}
    main = {"global": often, "rule_files": ["rules.yml"], "scrape_configs": [job]}
    files = {
        "prometheus.yml": json.dumps(main),
        # Without the waiting times.
        "rules.yml": re.sub(r"for: \d+m", "for: 0m", RULES),
        CONSOLE: (TEMPLATES / "prometheus" / CONSOLE).read_text(),
    }
    rig.run("app1", f"{INSTALL} prometheus; mkdir -p /etc/prometheus/consoles")
    for name, text in files.items():
        rig.run("app1", f"printf %s {shlex.quote(text)} >/etc/prometheus/{name}")
    rig.run("app1", "systemctl restart prometheus")


def write_metrics(rig: Rig, hosts: list[str]) -> None:
    for host in hosts:
        rig.run(host, f"systemctl reset-failed; systemctl restart {PATHS.metrics_unit}")


def firing(page: str) -> set[str]:
    return set(re.findall(r"SessionCluster(\w+) \(firing", page))


def dashboard(rig: Rig) -> str:
    return rig.run("app1", f"curl -s localhost:9090/{CONSOLE}")


@retry(stop=stop_after_delay(60), wait=wait_fixed(1), reraise=True)
def wait_for_alerts(rig: Rig, alerts: set[str]) -> None:
    """Wait until the dashboard has all its values, and shows exactly these alerts."""
    page = dashboard(rig)
    assert "Redis replicas" in page and "no data" not in page, page
    assert firing(page) == alerts, page
