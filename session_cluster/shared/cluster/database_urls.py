"""Recognizes databases in an app's libraries and properties."""

import re
from urllib.parse import unquote

from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.spring import canonical

DRIVERS = ("postgresql-", "mysql-connector", "mariadb-java", "mssql-jdbc", "ojdbc")
MONGO_DRIVER = "mongodb-driver"
EMBEDDED_DRIVERS = ("h2-", "hsqldb-", "derby-", "sqlite-jdbc")
DATASOURCE = "spring.datasource.url"
EMBEDDED_DATABASE = re.compile(
    r"jdbc:(h2|hsqldb|derby|sqlite|duckdb):(?!(\w+:)?//|tcp:|ssl:)|r2dbc:(pool:)?h2:(mem|file):"
)
URL = re.compile(
    r"\b(jdbc|r2dbc):\w|\b(mongodb|postgres(ql)?|mysql|mariadb|neo4j|bolt|couchbases?)(\+\w+)?://"
)
# Matches the name of a property or variable that holds a database host. The name must first be
# normalized with `canonical`, which turns DB_HOST into dbhost.
SERVER = re.compile(
    r"(db|database|datasource|datasourceproperties|pg|postgres|sql|mongo|cassandra|elasticsearch)"
    r"(host|hostname|server|servername|uris?|contactpoints)(\[\d+\])?$|couchbaseconnectionstring$"
)
PASSWORD = re.compile(r"(?:password|pwd)=([^&;]+)|//[^/:@]*:([^/]+)@|thin:[^/@]*/(.+)@", re.I)
LOGIN = re.compile(r"(//[^/=]*|thin:.*)@(//)?")
NAME_OPTION = re.compile(r"[?&;](?:databaseName|database|dbname|pgdbname)=([^&;]*)", re.I)
# Matches properties such as spring.flyway.url, through which the app would connect to its main
# database without using spring.datasource.url.
BYPASSING = re.compile(
    r"spring\.(flyway|liquibase|r2dbc"
    r"|datasource\.(hikari|tomcat|dbcp2|druid|[\w.]*(master|primary)))\.(jdbc-?)?url",
    re.IGNORECASE,
)
JDBC_URL = re.compile(r"jdbc:(?P<driver>[a-z][\w+.-]*):(?P<rest>\S.*)")
# For each well-known driver, a pattern for the part of a URL after "jdbc:<driver>:". MySQL and
# MariaDB allow a mode before the slashes, as in jdbc:mysql:replication://db/shop.
AFTER_DRIVER = {
    "postgresql": r"//[^/?\s]*/[^/?]*(\?.*)?|(//?|[^/:?]*)(\?.*)?",
    "mysql": r"([\w-]+:)?//.*",
    "mariadb": r"([\w-]+:)?//.*",
    "sqlserver": r"//[^/;]*(;.*)?",
    "oracle": r"\w+:.*@.*",
}
PORTS = {"postgresql": 5432, "mysql": 3306, "mariadb": 3306, "sqlserver": 1433}


def databases(configuration: Configuration) -> dict[str, str]:
    """Return the properties that name a database or its server, with their values.

    The keys are canonical names, which are equal for all of Spring's spellings of a property.
    """
    return {
        name: value
        for name in configuration.entries
        if (value := configuration.value(name)) and (URL.search(value) or SERVER.search(name))
    }


def is_jdbc_url(url: str) -> bool:
    """Return whether a JDBC URL has its driver's syntax.

    For a driver that isn't in AFTER_DRIVER, any text may follow "jdbc:<driver>:".
    """
    found = JDBC_URL.fullmatch(url)
    if not found:
        return False
    # A Spring placeholder may expand to several parts of the URL, so the syntax can't be checked.
    if "${" in found["rest"]:
        return True
    return bool(re.fullmatch(AFTER_DRIVER.get(found["driver"], ".*"), found["rest"]))


def password_in(url: str) -> str:
    found = PASSWORD.search(url)
    return "".join(found.groups("")) if found else ""


def without_login_and_options(url: str) -> str:
    """Return the parts of a URL or an address that select a server and a database."""
    return re.split("[?;]", LOGIN.sub("//", url))[0] + "".join(NAME_OPTION.findall(url))


def _server_and_path(url: str) -> tuple[str, str]:
    """Return a URL's server and path, without its login and options."""
    plain = re.split("[?;]", LOGIN.sub("//", url))[0]
    if "//" not in plain:
        return "", plain.rpartition(":")[2]
    # An Oracle URL may have the form host:port:name instead of host:port/name.
    place = re.sub(r"(:\d+):(\w+)$", r"\1/\2", plain.partition("//")[2])
    server, _, path = place.partition("/")
    return server, path


def database_name(url: str) -> str:
    """Return the name of a URL's database in lower case; "" if it has none."""
    option = NAME_OPTION.search(url)
    return unquote(option[1] if option else _server_and_path(url)[1]).strip("/").lower()


def address(url: str) -> str:
    """Return the host and the port of a database server's URL."""
    server = _server_and_path(url)[0] or "localhost"
    port = next((port for kind, port in PORTS.items() if f":{kind}:" in f":{url}"), None)
    return f"{server}:{port}" if port and not re.search(r":\d+$", server) else server


def bypassing_urls(configuration: Configuration) -> list[str]:
    """Return the names of the JAR's properties that would bypass the operator's database URL.

    For example, the operator sets spring.datasource.url to the production database, but the JAR
    contains a spring.flyway.url for a test database. Flyway would then migrate the wrong database.
    """
    given, url = configuration.entries.get(canonical(DATASOURCE)), configuration.value(DATASOURCE)
    if not given or given.source.startswith(CLASSES):
        return []
    return [
        each.name
        for each in configuration.entries.values()
        if each.source.startswith(CLASSES) and BYPASSING.fullmatch(each.name)
        if (jar_url := configuration.value(each.name))
        if (address(jar_url), database_name(jar_url)) != (address(url), database_name(url))
    ]
