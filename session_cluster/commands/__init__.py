"""The subcommands of `session-cluster`, each in a module or, if it is large, in a package."""
