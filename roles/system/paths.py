"""Paths on every host."""

from roles.engine.paths import AppPath, EnginePaths


class SystemPaths(EnginePaths):
    """The app's files for the system's tools."""

    needrestart_file = AppPath("/etc/needrestart/conf.d/session-cluster-{app}.conf")
