"""The comment that marks an nginx file of the operator as edited by the kit."""

REWRITTEN = "# Changed by session-cluster."


def rewritten_mark(adopted: str) -> str:
    """Return the comment that the kit puts on the first line of each file it rewrites."""
    return f"{REWRITTEN} The original is in {adopted}/nginx."
