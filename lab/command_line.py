"""Run the lab's commands and print user errors without a traceback."""

import sys

import click

from roles.engine.errors import RefusedError


def run(command: click.Command) -> None:
    """Run a command; on a RefusedError, print only its message and exit with code 1."""
    try:
        command(standalone_mode=False)
    except RefusedError as error:
        sys.exit(str(error))
    except click.ClickException as error:
        error.show()
        sys.exit(error.exit_code)
    except click.Abort:
        sys.exit("Interrupted.")
