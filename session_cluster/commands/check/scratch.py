"""Makes the `check` command run the app on a scratch (disposable) database, not the live one."""

import re
from collections.abc import Mapping

from roles.app.configuration import PLACEHOLDER, Configuration
from roles.app.spring import canonical
from roles.engine.errors import RefusedError
from session_cluster.commands.check.databases import configuration_of, refuse_site_database
from session_cluster.shared.cluster.database_urls import (
    DATASOURCE,
    SERVER,
    URL,
    database_name,
    databases,
)
from session_cluster.shared.cluster.secrets import read_secrets
from session_cluster.shared.cluster.settings import Settings

# The Spring properties that the check sets to the scratch database's URL, user and password. The
# first row is always set. The rows for Hikari, Flyway and Liquibase are set only if the app already
# configures a property in that row.
LOGINS = (
    (DATASOURCE, "spring.datasource.username", "spring.datasource.password"),
    tuple(f"spring.datasource.hikari.{name}" for name in ("jdbc-url", "username", "password")),
    ("spring.flyway.url", "spring.flyway.user", "spring.flyway.password"),
    ("spring.liquibase.url", "spring.liquibase.user", "spring.liquibase.password"),
)
# A host name that never resolves. The site's database URL may be built from variables such as
# DB_HOST. App code could read DB_HOST directly, and so reach the site's database despite the
# scratch URL. To prevent that, the check sets these variables to this host name.
NOWHERE = "replaced-by-the-check.invalid"
# Matches properties that name a schema, such as spring.flyway.schemas. In MySQL and MariaDB, a
# schema is a database, so such a property could select the site's database despite the scratch URL.
SCHEMA = re.compile(r"spring.*(schemas?|catalog)")


def scratch_password(settings: Settings) -> str:
    """Return the scratch database's password, or "" if none is configured; raises RefusedError."""
    names = filter(None, [settings.scratch_database_password_from])
    return "".join(read_secrets(names, "scratch_database_password_from").values())


def safe_settings(site: Settings, checked: Settings, has_inventory: bool, allows: bool) -> Settings:
    """Return the settings to start the app with; raises RefusedError if they could harm the site.

    `site` holds the deployed site's settings, and `checked` holds the same settings with the --data
    overrides applied. `allows` is true if the user passed --allow-database.
    """
    safe, replaced = checked, set[str]()
    if checked.scratch_database_url:
        for settings in (site, checked):
            _refuse_same_name(checked.scratch_database_url, configuration_of(settings))
        safe, replaced = _with_scratch(checked)
    if not allows:
        refuse_site_database(site, checked, has_inventory, replaced)
    return safe


def _refuse_same_name(url: str, configuration: Configuration) -> None:
    """Raise RefusedError unless the scratch `url` selects a database other than the app's database.

    Only database names are compared, because aliases and tunnels give a server many addresses.
    """
    if not url.startswith("jdbc:") or not database_name(url):
        raise RefusedError(
            "scratch_database_url names no database: expected a JDBC URL such as "
            "jdbc:postgresql://localhost/shop_scratch."
        )
    # If a URL names no database, PostgreSQL uses the database that is named after the user.
    user = configuration.value(LOGINS[0][1]).lower()
    names = {
        database_name(value) or user: configuration.entries[name]
        for name, value in databases(configuration).items()
        if URL.search(value)
    }
    if entry := names.get(database_name(url)):
        raise RefusedError(
            f"scratch_database_url has the same database name as {entry.name} in {entry.source}, "
            "so it may be the site's own database. Name another one, such as shop_scratch."
        )
    for name in filter(SCHEMA.fullmatch, configuration.entries):
        schemas = re.findall(r"[\w$-]+", configuration.value(name).lower())
        if url.startswith(("jdbc:mysql", "jdbc:mariadb")) and names.keys() & schemas:
            entry = configuration.entries[name]
            raise RefusedError(
                f"{entry.name} in {entry.source} names the site's own database, which the app "
                "would use whatever the URL is. Remove it: the URL's database is the default."
            )


def _with_scratch(settings: Settings) -> tuple[Settings, set[str]]:
    """Return settings that use the scratch database, and the names of the overridden properties."""
    before = configuration_of(settings)
    login = (settings.scratch_database_url, settings.scratch_database_user)
    values = {
        name.replace("-", ""): value
        for names in LOGINS
        if names == LOGINS[0] or before.entries.keys() & map(canonical, names)
        for name, value in zip(names, (*login, scratch_password(settings)), strict=True)
    }
    values = _with_referenced_variables(values, before, settings)
    replaced = set(map(canonical, values))
    kept = {n: v for n, v in settings.app_environment.items() if canonical(n) not in replaced}
    variables = {re.sub("[.-]", "_", name).upper(): value for name, value in values.items()}
    secrets = [name for name in settings.app_secrets if canonical(name) not in replaced]
    safe = settings.model_copy(update={"app_environment": kept | variables, "app_secrets": secrets})
    after = configuration_of(safe)
    for entry in (after.entries[name] for name in sorted(replaced)):
        if entry.source != "app_environment":
            raise RefusedError(
                f"{entry.name} in {entry.source} would override the scratch database: move it to "
                "spring_properties or app_environment."
            )
    # A property may refer to an overridden property, as in app.url=${spring.datasource.url}. Such a
    # property now has the scratch URL too, so include it in the returned names.
    return safe, replaced | {name for name, url in databases(after).items() if url == login[0]}


def _with_referenced_variables(
    values: Mapping[str, str], configuration: Configuration, settings: Settings
) -> dict[str, str]:
    """Return the property overrides in `values`, plus overrides for variables such as DB_URL.

    App code could reach the site's database by reading such a variable directly. The variable's new
    value depends on how the site's configuration uses the variable:

    - With spring.datasource.url=${DB_URL}, DB_URL is set to the scratch URL.
    - With spring.datasource.url=jdbc:mysql://${DB_HOST}/shop, DB_HOST is set to NOWHERE.
    """
    entries, found = configuration.entries, dict(values)
    parts = {name: _references(entry.text) for name, entry in entries.items()}
    queue = list(found)
    for name in queue:
        key = canonical(name)
        for part in parts.get(key, []):
            if canonical(part) in entries and canonical(part) not in map(canonical, queue):
                is_only_placeholder = PLACEHOLDER.fullmatch(entries[key].text)
                found[part] = found[name] if is_only_placeholder else NOWHERE
                queue.append(part)
    overridden_names = set(map(canonical, queue))
    secrets = set(map(canonical, [*settings.app_secrets, *settings.env_file_variables]))
    # Find the variables that other properties use too, as in spring.mail.host=${DB_HOST}. These
    # variables keep their values, so that the other properties still work.
    shared = [canonical(part) for name in parts.keys() - overridden_names for part in parts[name]]
    for name in shared:
        if name not in map(canonical, values):
            shared += [part for part in map(canonical, parts.get(name, [])) if part not in shared]
    return {
        name: value
        for name, value in found.items()
        if name in values or canonical(name) not in shared
        # Set only secrets and server addresses to NOWHERE. Other variables, such as a port or a
        # database name, identify no server, and the app might fail to parse NOWHERE in them.
        if value != NOWHERE or canonical(name) in secrets or _is_address(name, configuration)
    }


def _references(text: str) -> list[str]:
    return re.findall(r"\$\{([\w.-]+)", text)


def _is_address(name: str, configuration: Configuration) -> bool:
    return bool(SERVER.search(canonical(name)) or URL.search(configuration.value(name)))
