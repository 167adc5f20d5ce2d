"""What MkDocs calls while it builds the site (mkdocs.yml)."""

import json
import pathlib
import sys
from typing import Any

from mkdocs.exceptions import PluginError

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
    ours = rendered[page.file.src_uri]
    page.meta["sections"] = ours.sections
    return ours.html


def on_post_build(config: Any) -> None:
    """Writes the search index as a script, because a page in a plain file may not fetch JSON."""
    index = [{"page": page.sections[0].title, "title": section.title, "text": section.text,
              "url": f"{pages.html_path(path)}#{section.anchor}"}
             for path, page in rendered.items() for section in page.sections]
    pathlib.Path(config.site_dir, "search_index.js").write_text(
        f"const searchIndex = {json.dumps(index)};\n")
