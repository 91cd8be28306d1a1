"""Finds out what Hibernate does to the database's schema."""

from roles.app.configuration import Configuration, PropertyEntry, boolean
from roles.app.spring import canonical

# In Spring Boot's order of precedence.
MODES = (
    "spring.jpa.properties.hibernate.hbm2ddl.auto",
    "spring.jpa.properties[hibernate.hbm2ddl.auto]",
    "spring.jpa.hibernate.ddl-auto",
)


def mode_entry(configuration: Configuration) -> PropertyEntry | None:
    entries = (configuration.entries.get(canonical(name)) for name in MODES)
    return next((each for each in entries if each and each.text), None)


def schema_mode(configuration: Configuration) -> str:
    """Return what Hibernate does to the schema, such as "create-drop"; "" if that is not set."""
    generates = boolean(configuration.value("spring.jpa.generate-ddl"))
    entry = mode_entry(configuration)
    mode = configuration.resolved(entry.text).strip().lower() if entry else ""
    # generate-ddl=true means "update" unless a mode is set. ddl-auto=none counts as not set,
    # because Spring Boot doesn't pass that value on to Hibernate.
    return "update" if generates and mode in ("", "none") else mode
