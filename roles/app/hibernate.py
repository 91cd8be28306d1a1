"""Finds out what Hibernate does to the database's schema."""

from roles.app.configuration import Configuration, boolean


def schema_mode(configuration: Configuration) -> str:
    """Return what Hibernate does to the schema, such as "create-drop"; "" if that is not set."""
    generates = boolean(configuration.value("spring.jpa.generate-ddl"))
    mode = (
        configuration.value("spring.jpa.properties.hibernate.hbm2ddl.auto")
        or configuration.value("spring.jpa.properties[hibernate.hbm2ddl.auto]")
        or configuration.value("spring.jpa.hibernate.ddl-auto")
    )
    mode = mode.strip().lower()
    # generate-ddl=true means "update" unless a mode is set. ddl-auto=none counts as not set,
    # because Spring Boot doesn't pass that value on to Hibernate.
    return "update" if generates and mode in ("", "none") else mode
