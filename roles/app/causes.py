"""Names the setting that helps against the cause of a failure in an app's log."""

import re
from posixpath import dirname, splitext

# A missing path counts too: File.mkdirs() fails silently, and the error comes with the first file.
CLOSED_PATH = re.compile(
    r"file\.(?:AccessDenied|NoSuchFile)Exception: (/[^\s:]*)"
    r"|(/[^\s:(),]*):? \(?(?:Read-only file system|Permission denied|No such file or directory)"
)
# These name the path only in the lines after the exception.
LOGGING = re.compile(r"Logback configuration error|Could not initialize Log")
NO_CONNECTION = re.compile(
    r"ConnectException|NoRouteToHost|UnknownHost|SocketTimeout|Connection to \S+ refused"
    r"|Communications link failure|Unknown database|database \S+ does not exist"
    r"|No suitable driver|claims to not accept"
)
NO_LOGIN = re.compile(
    r"password authentication failed|Access denied for user|Login failed for user|ORA-01017"
    r"|no password was provided|role \S+ does not exist"
)
NO_DATABASE = re.compile(r"Failed to configure a (DataSource|ConnectionFactory)")
PLACEHOLDER = re.compile(r"Could not resolve placeholder '([^']+)'")
DATASOURCE = "SPRING_DATASOURCE_URL"
# What in a log shows who has tried to connect, and the variable with the URL that it uses.
CLIENTS = {
    r"io\.r2dbc\.": "SPRING_R2DBC_URL",
    r"com\.alibaba\.druid\.": f"{DATASOURCE} (or the variable for Druid's own URL)",
    r"com\.zaxxer\.hikari\.": DATASOURCE,
    r"org\.flywaydb\.": "SPRING_FLYWAY_URL",
    r"\bliquibase\.": "SPRING_LIQUIBASE_URL",
    r"SQL\w*Exception|SQLServerException|CommunicationsException": DATASOURCE,
}


def advice(cause: str, log: str) -> str:
    """Return what to do about the root cause in a log; "" if the kit doesn't know."""
    if closed := CLOSED_PATH.search(log if LOGGING.search(cause) else cause):
        path = closed[1] or closed[2]
        folder = dirname(path) if splitext(path)[1] else path
        return f'if the app writes there, set app_folders = ["{folder}"]: docs/apps.md'
    if "Read-only file system" in cause:
        return "if the app writes there, add the folder to app_folders: docs/apps.md"
    if missing := PLACEHOLDER.search(cause):
        where = "app_environment or app_secrets" if missing[1].isupper() else "spring_properties"
        return f"set {missing[1]} in {where}"
    if unset := NO_DATABASE.search(cause):
        variable = DATASOURCE if unset[1] == "DataSource" else "SPRING_R2DBC_URL"
        return f"set {variable} in app_environment"
    return _database_advice(cause, log)


def _database_advice(cause: str, log: str) -> str:
    variable = next((name for sign, name in CLIENTS.items() if re.search(sign, log)), "")
    if variable and NO_LOGIN.search(cause):
        return (
            "check the database's user in app_environment, and the password in the variable that "
            "app_secrets names"
        )
    if variable and NO_CONNECTION.search(cause):
        return f"check that this server reaches the database, and {variable} in app_environment"
    return ""
