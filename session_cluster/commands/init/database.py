"""Prompts for the database settings in `init`, and warns about scheduled jobs without a lock."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.app.jar_properties import active_properties, effective
from roles.app.jobs import unlocked_jobs
from roles.engine.errors import RefusedError
from session_cluster.commands.init.answers import Answers, valid_variable
from session_cluster.shared.cluster.database_urls import (
    BYPASSING,
    DATASOURCE,
    DRIVERS,
    EMBEDDED_DRIVERS,
    database_name,
    databases,
    is_jdbc_url,
    password_in,
)
from session_cluster.shared.cluster.settings import Settings

PASSWORD = "SPRING_DATASOURCE_PASSWORD"
MISSPELT = {
    "postgres": "postgresql",
    "psql": "postgresql",
    "maria": "mariadb",
    "mssql": "sqlserver",
}
LOCK_ADVICE = "To run a job only once, lock it with ShedLock's @SchedulerLock: docs/releases.md."


@dataclass(frozen=True)
class Database:
    """Settings for the site's database, and for the disposable (scratch) database of `check`."""

    site: dict[str, object] = field(default_factory=dict)
    scratch: dict[str, str] = field(default_factory=dict)


def ask_database(answers: Answers, artifact: Artifact, profiles: str, is_staging: bool) -> Database:
    """Ask for the database settings; raises RefusedError.

    Asks nothing unless the JAR has a database driver, or the user passed --database or
    --scratch-database.
    """
    is_given = answers.is_given("database") or answers.is_given("scratch_database")
    if not is_given and not has_library(artifact, *DRIVERS):
        return Database()
    properties = active_properties(artifact.documents, profiles)
    others = [each.name for each in properties if BYPASSING.fullmatch(each.name)]
    packaged = effective(properties, DATASOURCE) or others
    instead = "as in the JAR" if packaged and not is_staging else "set it later"
    question = f"The JDBC URL of the site's database (empty: {instead})"
    url = answers.ask("database", question, "", _valid_url)
    site = (
        _site_settings(url, *_ask_login(answers, "database", url, PASSWORD), others) if url else {}
    )

    def valid_scratch(text: str) -> None:
        _valid_url(text)
        if text and database_name(text) in ("", database_name(url)):
            raise RefusedError(
                "The scratch database needs a name, and another one than the site's, such as "
                "jdbc:postgresql://localhost/shop_scratch."
            )

    question = "The JDBC URL of a scratch database, which `check` may change (empty: none)"
    scratch = answers.ask("scratch_database", question, "", valid_scratch)
    user, variable = _ask_login(answers, "scratch_database", scratch, "")
    values = {"url": scratch, "user": user, "password_from": variable}
    return Database(site, {f"scratch_database_{key}": each for key, each in values.items() if each})


def _ask_login(answers: Answers, name: str, url: str, variable: str) -> tuple[str, str]:
    """Ask for a database user, and for the name of the environment variable with the password."""
    if not url:
        return "", ""
    user = answers.ask(f"{name}_user", "Its user", "")
    question = f"The environment variable with its password{'' if variable else ' (empty: none)'}"
    return user, answers.ask(f"{name}_password_from", question, variable, _valid_variable_or_none)


def _valid_variable_or_none(name: str) -> None:
    if name:
        valid_variable(name)


def _site_settings(url: str, user: str, variable: str, others: list[str]) -> dict[str, object]:
    """Return the settings that connect the app to the site's database.

    `variable` is the name of the environment variable with the password. `others` lists further
    database URL properties in the JAR, such as spring.flyway.url. The returned settings point these
    properties at the site's database too.
    """
    environment = {
        "SPRING_DATASOURCE_URL": url,
        "SPRING_DATASOURCE_USERNAME": user,
        PASSWORD: "" if variable in ("", PASSWORD) else f"${{{variable}}}",
    }
    for name in (each.replace(".", "_").replace("-", "").upper() for each in others):
        prefix = name.rpartition("_")[0]
        # Drop the query string for R2DBC, whose drivers have different options from JDBC drivers.
        environment[name] = "r2" + url[1:].partition("?")[0] if "R2DBC" in name else url
        is_tool = prefix in ("SPRING_FLYWAY", "SPRING_LIQUIBASE")
        environment[f"{prefix}_USER" if is_tool else f"{prefix}_USERNAME"] = user
        environment[f"{prefix}_PASSWORD"] = variable and f"${{{variable}}}"
    return {
        "app_environment": {name: value for name, value in environment.items() if value},
        **({"app_secrets": [variable]} if variable else {}),
    }


def _valid_url(url: str) -> None:
    # Keep the URL out of the error messages, because it may contain a password.
    if url and not is_jdbc_url(url):
        raise RefusedError("That is no JDBC URL: write it as in jdbc:postgresql://10.0.0.20/shop.")
    if found := re.match(f"jdbc:({'|'.join(MISSPELT)}):", url):
        raise RefusedError(f"No driver knows {found[0]} Write jdbc:{MISSPELT[found[1]]}: instead.")
    if password_in(url):
        raise RefusedError(
            "The URL contains a password, which doesn't belong into a file: leave it out, and name "
            "an environment variable that has it."
        )


def missing_database(artifact: Artifact, settings: Settings) -> Iterator[str]:
    """Yield a warning if the app has a database driver but no database is configured."""
    if has_library(artifact, *DRIVERS) and not databases(Configuration(artifact, settings, {})):
        is_embedded = has_library(artifact, *EMBEDDED_DRIVERS)
        result = "keep its data in memory" if is_embedded else "not start"
        yield (
            f"The app has a database driver, but no database is configured, so it may {result}. "
            "Set SPRING_DATASOURCE_URL in app_environment: docs/apps.md."
        )


def unlocked_job_warnings(
    artifact: Artifact, configuration: Configuration, servers: int
) -> Iterator[str]:
    """Yield a warning for each scheduled job that has no lock, and so runs on several servers.

    `servers` is the number of app servers, or 0 if unknown.
    """
    if servers == 1:
        return
    where = f"each of the {servers} servers" if servers else "each server"
    for job in unlocked_jobs(artifact, configuration):
        yield f"The job {job.name} ({job.schedule}) has no lock: it runs on {where}."
