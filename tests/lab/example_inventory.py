"""Fill in inventory/production.example.py for the hardened hosts of strange.py."""

import shutil
from pathlib import Path

from lab.topology import PROJECT
from tests.lab.rig import JAR_BOOT4, Rig
from tests.lab.strange import SSH_PORT, VARIABLE, write_ssh_config

# The last number of each address in the example, and the lab's host that replaces it.
LAB_HOSTS = {"10": "lb1", "11": "app1", "12": "app2", "13": "redis1"}
HTTP_PORT = 8000
GROUP_DATA = """
app_name = "shop"
app_jar = "{jar}"
app_port = 9090
http_port = {http_port}
upload_limit_mb = 3
session_namespace = "shop:sessions"
session_timeout = "20m"
app_java_opts = "-XX:TieredStopAtLevel=1"
ssh_known_hosts_file = "{known_hosts}"
ssh_config_file = "{config}"
sudo_password_from = "{variable}"
"""
WITH_SSH_PORT = f"""
for _name, _data in app + redis:
    _data["ssh_port"] = {SSH_PORT}
"""


def copy_of_example(rig: Rig, folder: Path) -> Path:
    text = (PROJECT / "inventory/production.example.py").read_text(encoding="utf-8")
    for last, name in LAB_HOSTS.items():
        for network in ("203.0.113", "10.0.0"):
            text = text.replace(f'"{network}.{last}"', f'"{rig.address(name)}"')
    text = text.replace('"deploy"', '"admin"')
    text = text.replace("~/.ssh/id_ed25519", str(rig.topology.state / "id_ed25519"))
    inventory = folder / "production.py"
    inventory.write_text(text + WITH_SSH_PORT)
    jar = folder / "shop.jar"
    shutil.copy(PROJECT / JAR_BOOT4, jar)
    config, known_hosts = write_ssh_config(rig, folder)
    data = GROUP_DATA.format(
        jar=jar, http_port=HTTP_PORT, known_hosts=known_hosts, config=config, variable=VARIABLE
    )
    (folder / "group_data").mkdir(exist_ok=True)
    (folder / "group_data/production.py").write_text(data)
    return inventory


def packages_and_sites(rig: Rig) -> list[str]:
    # Excludes the lock and the audit log, which a refused run writes too.
    script = "find /etc/nginx /opt /var/lib/dpkg/status -printf '%p %l %T@\\n' 2>/dev/null | sort"
    return [rig.run(host.name, script) for host in rig.topology.hosts]
