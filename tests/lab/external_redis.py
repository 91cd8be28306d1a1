"""A Redis that the kit doesn't manage, with TLS and a user who may only touch sessions."""

from shlex import quote

PORT, USER = 7000, "somebody"
FOLDER = "/srv/provider"
CONFIGURATION = f"""
port 0
tls-port {PORT}
tls-cert-file {FOLDER}/cert.pem
tls-key-file {FOLDER}/key.pem
tls-ca-cert-file {FOLDER}/cert.pem
tls-auth-clients no
protected-mode no
save ""
user default off
user {USER} on >{{password}} ~spring:session:* &* +@all -@admin -@dangerous +info
"""
INSTALL = "apt-get update -qq && apt-get install -qq --no-install-recommends"


def start(rig, host, password, trusted_by):
    """Start it on a host, and add its certificate to the authorities of another host."""
    for name, program, package in (
        (host, "redis-server", "redis-server"),
        (host, "openssl", "openssl"),
        (trusted_by, "update-ca-certificates", "ca-certificates"),
    ):
        rig.run(name, f"command -v {program} || ({INSTALL} {package})")
    rig.run(
        host,
        f"mkdir -p {FOLDER} && cd {FOLDER} && openssl req -x509 -newkey rsa:2048 -nodes -days 2"
        f" -subj /CN=provider -addext subjectAltName=IP:{rig.address(host)}"
        " -keyout key.pem -out cert.pem",
    )
    rig.run(host, f"echo {quote(CONFIGURATION.format(password=password))} >{FOLDER}/redis.conf")
    rig.run(host, f"systemd-run -q --unit=provider redis-server {FOLDER}/redis.conf")
    certificate = quote(rig.run(host, f"cat {FOLDER}/cert.pem"))
    authority = "/usr/local/share/ca-certificates/provider.crt"
    rig.run(trusted_by, f"echo {certificate} >{authority} && update-ca-certificates")
