"""What MkDocs calls while it builds the site (mkdocs.yml)."""

import pathlib
import sys
from html import escape
from typing import Any

from markdown.extensions.toc import nest_toc_tokens
from mkdocs.exceptions import PluginError
from mkdocs.structure.toc import get_toc

# MkDocs loads this file by its path, and does not look for modules beside it.
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

import navigation  # noqa: E402
import pages  # noqa: E402

# The pages of the build in progress, by their paths below docs/.
rendered: dict[str, pages.Page] = {}


def on_files(files: Any, config: Any) -> None:
    sources = {file.src_uri: pathlib.Path(file.abs_src_path) for file in files
               if file.abs_src_path.startswith(config.docs_dir)}
    rendered.clear()
    for file in files.documentation_pages():
        rendered[file.src_uri] = pages.render(file.src_uri, sources[file.src_uri].read_text())
    problems = [*pages.problems_of(rendered, set(sources)), *navigation.problems_of(rendered)]
    if problems:
        raise PluginError("\n".join(problems))
    config.nav = [{"Home": navigation.FRONT_PAGE}, *navigation.side_bar(rendered)]


def on_page_markdown(markdown: str, **_: Any) -> str:
    """Gives MkDocs nothing to render: its parser reads lists differently from GitHub's."""
    return ""


def on_page_content(html: str, page: Any, **_: Any) -> str:
    """The side bar and the search take the sections of a page from `page.toc`."""
    ours = rendered[page.file.src_uri]
    page.toc = get_toc(nest_toc_tokens([
        {"level": section.level, "id": section.anchor, "name": escape(section.title, quote=False)}
        for section in ours.sections]))
    return ours.html
