"""Tells how the JVM's launch options change which configuration files Spring reads.

The kit doesn't read the files that these options name. The running app reports what they say.
"""

import re
from collections.abc import Mapping
from typing import Any

from roles.app.classes import CLASSES
from roles.app.documents import Document
from roles.app.spring import configured_values

# Finds the JAR's usual files in a list of locations.
USUAL_FILES = re.compile(r"classpath:/?(application\.\w+)?([,;]|$)")


def names_other_files(*launch: Mapping[str, Any]) -> bool:
    """Return whether Spring may read files that override the JAR's usual ones."""
    options = ("name", "location", "additional-location", "import")
    return any(configured_values(f"spring.config.{each}", *launch) for each in options)


def read_by_spring(
    documents: tuple[Document, ...], *launch: Mapping[str, Any]
) -> tuple[Document, ...]:
    """Filter the JAR's and app_files' documents; `launch` has the variables and the -D options."""
    names = configured_values("spring.config.name", *launch)
    if names and "application" not in str(names[-1]).split(","):
        return ()
    locations = configured_values("spring.config.location", *launch)
    if locations and not USUAL_FILES.search(str(locations[-1])):
        return tuple(each for each in documents if not each.file.startswith(CLASSES))
    return documents
