"""A failed start names the setting that helps."""

import pytest

from roles.app.log import log_summary

REFUSED = "Caused by: java.net.ConnectException: Connection refused"
LOGBACK = (
    "java.lang.IllegalStateException: Logback configuration error detected:\n"
    "ERROR in RollingFileAppender[file] - Failed to create parent directories\n"
    "\tSuppressed: java.io.FileNotFoundException: /home/a/logs/x.log (No such file or directory)"
)
FOLDERS = {
    "java.nio.file.FileSystemException: /srv/uploads: Read-only file system": "/srv/uploads",
    "java.nio.file.AccessDeniedException: /home/ubuntu/files": "/home/ubuntu/files",
    "java.io.FileNotFoundException: /srv/a.png (Permission denied)": "/srv",
    "java.io.FileNotFoundException: /srv/uploads/a.png (No such file or directory)": "/srv/uploads",
    LOGBACK: "/home/a/logs",
}


def cause_in(log):
    return log_summary(log.splitlines(), [])[-1]


@pytest.mark.parametrize("log", FOLDERS)
def test_closed_path_names_its_folder(log):
    assert f'app_folders = ["{FOLDERS[log]}"]' in cause_in(log)


@pytest.mark.parametrize(
    ("log", "setting"),
    [
        (f"\tat org.flywaydb.core.Flyway.migrate\n{REFUSED}", "SPRING_FLYWAY_URL"),
        (f"\tat liquibase.integration.spring.SpringLiquibase\n{REFUSED}", "SPRING_LIQUIBASE_URL"),
        (f"\tat com.zaxxer.hikari.pool\n\tat org.flywaydb.core\n{REFUSED}", "DATASOURCE_URL"),
        (f"\tat com.alibaba.druid.pool.DruidDataSource\n{REFUSED}", "Druid's own URL"),
        (f"\tat io.r2dbc.postgresql.Connection\n{REFUSED}", "SPRING_R2DBC_URL"),
        (
            'org.postgresql.util.PSQLException: password authentication failed for user "a"',
            "app_secrets",
        ),
        ("Description:\n\nFailed to configure a DataSource: 'url'", "set SPRING_DATASOURCE_URL"),
        ("a.BadException: Could not resolve placeholder 'KEY' in value", "KEY in app_environment"),
        (
            "a.BadException: Could not resolve placeholder 'a.b' in value",
            "a.b in spring_properties",
        ),
    ],
)
def test_database_and_missing_values_name_their_setting(log, setting):
    assert setting in cause_in(log)


@pytest.mark.parametrize(
    "cause",
    [
        "org.springframework.security.access.AccessDeniedException: /admin",
        "java.net.BindException: Permission denied",
        "java.net.ConnectException: Connection refused",
    ],
)
def test_other_causes_get_no_advice(cause):
    assert cause_in(cause) == f"root cause: {cause}"
