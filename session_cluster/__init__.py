"""The command `session-cluster`, and the workflows that span roles; see docs/architecture.md."""


def deploy_site() -> None:
    """Deploy the site of the current inventory, from another deploy file.

    Start it with `session-cluster pyinfra INVENTORY your_deploy.py`.
    """
    from runpy import run_path

    from session_cluster.shared.catalog import DEPLOY

    # Avoid pyinfra's local.include, which would prefix each operation's name with the script's
    # path.
    run_path(str(DEPLOY.script))
