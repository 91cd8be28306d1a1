"""Stores reports in `report_folder`, and keeps them out of Git."""

from pathlib import Path

# Matches the name of a report, such as shop-20270108T165500Z-deploy.html.
REPORT = "*-????????T??????Z-*"
IGNORED = f"""\
# Made by session-cluster. To commit the reports, empty this file.
/.gitignore
/{REPORT}.html
/{REPORT}.json
"""


def store_report(folder: Path, name: str, html: str, data: str) -> Path:
    """Write a report's two files, and return the page's path; raises OSError."""
    folder.mkdir(parents=True, exist_ok=True)
    _hide_from_git(folder)
    page = _create_page(folder, name)
    # A quoted file name or log line may have bytes that aren't UTF-8.
    page.write_text(html, "utf-8", errors="replace")
    page.with_suffix(".json").write_text(data, "utf-8")
    return page


def _hide_from_git(folder: Path) -> None:
    """Add a .gitignore, unless the folder has one, or holds files of the operator."""
    file = folder / ".gitignore"
    visible = (each for each in folder.iterdir() if not each.name.startswith("."))
    if not (file.exists() or file.is_symlink()) and all(each.match(REPORT) for each in visible):
        file.write_text(IGNORED)


def _create_page(folder: Path, name: str, number: int = 1) -> Path:
    """Create an empty page. A run on another site of the same app may have taken the name."""
    page = folder / (f"{name}.html" if number == 1 else f"{name}-{number}.html")
    try:
        page.touch(exist_ok=False)
    except FileExistsError:
        return _create_page(folder, name, number + 1)
    return page
