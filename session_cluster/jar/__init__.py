"""Checks of the JAR against the site's settings."""
