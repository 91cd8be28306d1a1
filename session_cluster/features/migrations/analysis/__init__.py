"""Finds the database migrations in an app's JAR, and rates their risk to the running release."""
