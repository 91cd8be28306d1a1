"""The database migrations in an app's JAR, and what they do to the release before it."""
