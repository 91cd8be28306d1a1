"""Run MariaDB from Debian's packages on a lab's Redis host, for tests/apps/library."""

import json

INSTALL = """set -e
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends mariadb-server
printf '[mysqld]\\nbind-address = *\\nskip-name-resolve\\n' >/etc/mysql/mariadb.conf.d/99-lab.cnf
systemctl restart mariadb
mariadb -e 'create database library; create user library; grant all on *.* to library'
"""


def install_mariadb(rig):
    rig.run("redis1", INSTALL)


def with_mariadb_and_liquibase(rig):
    """Return the setting with which the library uses that database."""
    properties = {
        "spring.datasource.url": f"jdbc:mariadb://{rig.address('redis1')}/library",
        "spring.datasource.username": "library",
        "spring.flyway.enabled": False,
        "spring.liquibase.enabled": True,
    }
    return f"spring_properties={json.dumps(properties)}"


def columns_of_loans(rig):
    listing = rig.run("redis1", "mariadb -N -e 'show columns from library.loan'")
    return {line.split()[0] for line in listing.splitlines()}
