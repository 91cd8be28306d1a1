"""Paths on every host."""

from roles.engine.paths import AppPath, EnginePaths


class SystemPaths(EnginePaths):
    """The configuration files that the kit installs for system tools, per app."""

    needrestart_file = AppPath("/etc/needrestart/conf.d/session-cluster-{app}.conf")
