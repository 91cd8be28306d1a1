"""Shows the kit's errors on the command line."""

from collections.abc import Iterator
from contextlib import contextmanager

import click

from roles.engine.known_secrets import masked_failure


@contextmanager
def showing_refusals() -> Iterator[None]:
    """Report a RefusedError without a traceback."""
    # Imported lazily, because the module loads pyinfra, which `--help` doesn't need.
    from roles.engine.errors import RefusedError

    try:
        yield
    except RefusedError as error:
        raise click.ClickException(masked_failure(str(error))) from None
