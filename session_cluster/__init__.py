"""The `session-cluster` command, and its workflows such as deploy and rollback.

A workflow coordinates several roles (load balancer, app server, Redis), whose code is in roles/.
See .github/architecture.md.
"""


def deploy_site() -> None:
    """Deploy the site of the current inventory. Call this from your own pyinfra deploy file.

    Run that file with `session-cluster pyinfra INVENTORY your_deploy.py`.
    """
    from runpy import run_path

    from session_cluster.shared.catalog import DEPLOY

    # Avoid pyinfra's local.include, which would prefix each operation's name with the script's
    # path.
    run_path(str(DEPLOY.script))
