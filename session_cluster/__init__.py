"""The command `session-cluster`, and the workflows that span roles; see docs/architecture.md."""


def deploy_site() -> None:
    """Deploy the site of the current inventory, from another deploy file.

    Start it with `session-cluster pyinfra INVENTORY your_deploy.py`.
    """
    from pyinfra import local

    from roles.engine.folders import KIT
    from session_cluster.startup.invocation import refuse_unsafe_inclusion

    refuse_unsafe_inclusion()
    local.include(str(KIT / "deploy.py"))
