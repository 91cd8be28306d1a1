"""Run PostgreSQL and MariaDB from Debian's packages on a lab host, for tests/apps/library."""

import json
from secrets import token_hex

from tests.apps.library_releases import JOURNEY
from tests.lab.rig import Rig, wait_until

HOST = "redis1"
INSTALL = """
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends postgresql mariadb-server
cd /etc/postgresql/*/main
echo "listen_addresses = '*'" >>postgresql.conf
echo 'host all library samenet trust' >>pg_hba.conf
printf '[mysqld]\\nbind-address = *\\nskip-name-resolve\\n' >/etc/mysql/mariadb.conf.d/99-lab.cnf
systemctl restart postgresql mariadb
mariadb -e 'create user library; grant all on *.* to library'
"""
CREATE = {
    "postgresql": "runuser -u postgres -- createdb -O library {name}",
    "mariadb": "mariadb -e 'create database {name}'",
}


def install_databases(rig: Rig) -> None:
    rig.run(HOST, f"set -e{INSTALL}")
    wait_until(lambda: rig.run(HOST, "pg_isready"))
    rig.run(HOST, "cd / && runuser -u postgres -- createuser library")


def empty_database_url(rig: Rig, server: str) -> str:
    name = f"library_{token_hex(4)}"
    rig.run(HOST, f"cd / && {CREATE[server].format(name=name)}")
    return f"jdbc:{server}://{rig.address(HOST)}/{name}"


def empty_database(rig: Rig, server: str, tool: str) -> tuple[str, ...]:
    """Create a database; return the settings of the library with it."""
    # Without the redirect to the start page, which some releases break unnoticed.
    steps = [{**step, "status": 302} if "login" in step else step for step in JOURNEY]
    properties = {
        "spring.datasource.url": empty_database_url(rig, server),
        "spring.datasource.username": "library",
        "spring.flyway.enabled": tool == "flyway",
        "spring.liquibase.enabled": tool == "liquibase",
    }
    return f"spring_properties={json.dumps(properties)}", f"journey={json.dumps(steps)}"
