"""`session-cluster docs` and `session-cluster settings`."""

import click

from roles.engine.folders import KIT

# The former names of each page, from before pages were renamed or merged. The `docs` command still
# accepts these names.
OLD_NAMES = {
    "benchmarks": ("evidence",),
    "commands": ("hooks", "lock", "operations"),
    "firewall": ("baseline",),
    "getting-started": ("installation",),
    "https": ("tls",),
    "nginx": ("virtual-address",),
    "patching": ("new-debian",),
    "recipes": ("front-end",),
    "redis": ("redis-hosts", "redis-tls"),
    "releases": ("release-and-undo", "roll"),
    "sessions": ("rehearsal",),
    "troubleshooting": ("accidents", "drill", "failures"),
    "upgrading": ("releasing",),
}
# `docs` doesn't list these pages, because they are about developing the kit.
CONTRIBUTOR_PAGES = ("architecture", "lab")


@click.command()
def settings() -> None:
    """List all settings, with their defaults."""
    for group in ("all", "app", "lb", "redis"):
        click.echo((KIT / "group_data" / f"{group}.py").read_text(encoding="utf-8"))


@click.command()
@click.argument("page", required=False)
def docs(page: str | None) -> None:
    """Show a page of the manual, or list its pages."""
    pages = {file.stem: file for file in sorted((KIT / "docs").glob("*.md"))}
    if page is None:
        click.echo("\n".join(name for name in pages if name not in CONTRIBUTOR_PAGES))
        return
    name = page.removeprefix("docs/").removesuffix(".md")
    name = next((new for new, old in OLD_NAMES.items() if name in old), name)
    if name not in pages:
        raise click.ClickException(f"There is no page {page}: choose from {', '.join(pages)}.")
    click.echo_via_pager(pages[name].read_text(encoding="utf-8"))
