"""Run an ACME authority in the lab: pebble, which validates names like Let's Encrypt.

It runs on app1 with its own DNS server, and loses all data when it stops.
"""

import json
from dataclasses import dataclass

from lab.certificates import authority_file, issue
from tests.lab.rig import Rig

HOST = "authority.example"
DIRECTORY = f"https://{HOST}:14000/dir"
FOLDER = "/srv/pebble"
TRUSTED = "/usr/local/share/ca-certificates/lab.crt"
INSTALL = "apt-get update -qq && apt-get install -qq --no-install-recommends pebble curl >/dev/null"
CONFIGURATION = {
    "listenAddress": "0.0.0.0:14000",
    "managementListenAddress": "127.0.0.1:15000",
    "certificate": f"{FOLDER}/certificate.pem",
    "privateKey": f"{FOLDER}/key.pem",
    "httpPort": 80,
    "tlsPort": 443,
    "ocspResponderURL": "",
    "externalAccountBindingRequired": False,
}
# By default, pebble delays validation and rejects some valid requests, to find clients that can't
# handle it. The validation itself stays the same.
PREDICTABLE = "--setenv=PEBBLE_VA_NOSLEEP=1 --setenv=PEBBLE_WFE_NONCEREJECT=0"
# Only its DNS server is needed. Debian 12's version has no DNS over HTTPS to disable.
DNS_SERVER = (
    "pebble-challtestsrv -dns01 :8053 -management 127.0.0.1:8055 -http01= -https01= -tlsalpn01= "
    "-defaultIPv4= -defaultIPv6= $(pebble-challtestsrv -help 2>&1 | sed -n 's/^ *-doh .*/-doh=/p')"
)


@dataclass(frozen=True)
class Authority:
    """Pebble on app1 of a lab."""

    rig: Rig

    def begin(self) -> None:
        """Start pebble, and make the load balancers resolve its name and trust it."""
        issued = issue(self.rig.topology, "authority", (HOST,))
        files = {
            "certificate.pem": issued.certificate.read_text(),
            "key.pem": issued.key.read_text(),
            "pebble.json": json.dumps({"pebble": CONFIGURATION}),
        }
        script = f"{INSTALL} && mkdir -p {FOLDER} && cd {FOLDER}"
        for name, text in files.items():
            script += f" && cat >{name} <<'END' &&\n{text}\nEND\ntrue"
        self.rig.run("app1", script)
        self.rig.run("app1", f"systemd-run -q --unit=names {DNS_SERVER}")
        pebble = f"pebble -config {FOLDER}/pebble.json -dnsserver 127.0.0.1:8053"
        self.rig.run("app1", f"systemd-run -q --unit=authority {PREDICTABLE} {pebble}")
        certificate = authority_file(self.rig.topology).read_text()
        for lb in self.lbs:
            trust = f"echo '{certificate}' >{TRUSTED} && update-ca-certificates >/dev/null"
            self.rig.run(lb, trust)
            self._write_host(lb, HOST, ["app1"])

    @property
    def lbs(self) -> list[str]:
        """Return the names of the load balancers; without that group, app1 has all roles."""
        return self.rig.members("lb") or ["app1"]

    def lead(self, name: str, *hosts: str) -> None:
        """Resolve a name to hosts, for the authority and for the load balancers."""
        addresses = [self.rig.address(host) for host in hosts]
        record = json.dumps({"host": f"{name}.", "addresses": addresses})
        self.rig.run(
            "app1",
            f"curl -sf --retry 20 --retry-delay 1 --retry-connrefused -d '{record}' http://127.0.0.1:8055/add-a",
        )
        for lb in self.lbs:
            self._write_host(lb, name, hosts)

    def _write_host(self, lb: str, name: str, hosts: list[str] | tuple[str, ...]) -> None:
        lines = "".join(rf"{self.rig.address(host)} {name}\n" for host in hosts)
        self.rig.run(lb, f"printf '{lines}' >>/etc/hosts")

    @property
    def orders(self) -> int:
        """Return the number of ordered certificates."""
        return int(self.rig.run("app1", "journalctl -u authority | grep -c order-plz || true"))

    def end(self) -> None:
        """Stop pebble, so that it no longer responds."""
        self.rig.run("app1", "systemctl stop authority")
