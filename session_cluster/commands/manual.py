"""`session-cluster docs` and `session-cluster settings`."""

import re

import click

from roles.engine.folders import KIT


@click.command()
def settings() -> None:
    """List all settings, with their defaults."""
    for group in ("all", "app", "lb", "redis"):
        click.echo((KIT / "group_data" / f"{group}.py").read_text(encoding="utf-8"))


@click.command()
@click.argument("page", required=False)
@click.argument("section", required=False)
def docs(page: str | None, section: str | None) -> None:
    """Show a page of the manual or one of its sections, or list the pages."""
    pages = {file.stem: file for file in sorted((KIT / "docs").glob("*.md"))}
    if page is None:
        click.echo("\n".join(pages))
        return
    name = page.removeprefix("docs/").removesuffix(".md")
    if name not in pages:
        raise click.ClickException(f"There is no page {page}: choose from {', '.join(pages)}.")
    text = pages[name].read_text(encoding="utf-8")
    found = sections(text)
    if section and section not in found:
        raise click.ClickException(
            f"The page {name} has no section {section}: choose from {', '.join(found)}."
        )
    click.echo_via_pager(found[section] if section else text)


def sections(page: str) -> dict[str, str]:
    """Return a page's sections with their subsections, by the anchors that GitHub gives them."""
    headings = list(re.finditer(r"^(##+) (.+)$", page, re.MULTILINE))
    found = {}
    for number, heading in enumerate(headings, 1):
        ends = (later.start() for later in headings[number:] if len(later[1]) <= len(heading[1]))
        anchor = re.sub(r"[^\w -]", "", heading[2]).lower().replace(" ", "-")
        found[anchor] = page[heading.start() : next(ends, None)]
    return found
