"""The side bar: a section for each kind of reader, with the pages of its folders.

Within a section, pages stand in the order of their last links on the front page, whose index is at
its end.  Pages without such a link follow, so a new page needs no entry anywhere.
"""

import html
import posixpath
from collections.abc import Iterator

from pages import Page

FRONT_PAGE = "README.md"
SECTIONS = {
    "Start": ("start",),
    "Program": ("program",),
    "Test": ("test", "ci"),
    "Operate": ("operate",),
    "Reference": ("reference",),
    "Internals": ("internals",),
    "Decision records": ("internals/adr",),
}


def problems_of(pages: dict[str, Page]) -> Iterator[str]:
    folders = [folder for section in SECTIONS.values() for folder in section]
    for path, page in pages.items():
        if path != FRONT_PAGE and posixpath.dirname(path) not in folders:
            yield (f"docs/{path}:1: the side bar has no section for this folder; move the page, "
                   "or add the folder to SECTIONS in tools/site/navigation.py")
        if not page.sections or page.sections[0].level != 1:
            yield f"docs/{path}:1: the side bar needs a title; begin the page with '# Title'"


def side_bar(pages: dict[str, Page]) -> list[dict[str, object]]:
    """Returns the setting `nav` of MkDocs."""
    places = {link.file: place for place, link in enumerate(pages[FRONT_PAGE].links)}
    paths = sorted(pages, key=lambda path: (places.get(path, len(pages[FRONT_PAGE].links)), path))
    return [{section: [{html.escape(pages[path].sections[0].title): path} for path in paths
                       if posixpath.dirname(path) in folders]}
            for section, folders in SECTIONS.items()]
