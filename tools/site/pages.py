"""Renders the manual's Markdown as GitHub does, and finds links that lead nowhere."""

import dataclasses
import itertools
import posixpath
import re
import urllib.parse
from collections.abc import Iterator
from typing import Any

import markdown_it
import pygments
import pygments.formatters
import pygments.lexers
import pygments.util

import diagrams


@dataclasses.dataclass(frozen=True)
class Link:
    line: int  # the first line of the paragraph or table row
    written: str
    file: str  # from docs/
    anchor: str


@dataclasses.dataclass
class Section:
    level: int
    anchor: str
    title: str


@dataclasses.dataclass
class Page:
    html: str = ""
    sections: list[Section] = dataclasses.field(default_factory=list)
    links: list[Link] = dataclasses.field(default_factory=list)
    problems: list[tuple[int, str]] = dataclasses.field(default_factory=list)


def highlighted(code: str, language: str, _attributes: str) -> str:
    """Returns nothing for an unknown language, which the parser then prints as plain text."""
    try:
        lexer = pygments.lexers.get_lexer_by_name(language)
    except pygments.util.ClassNotFound:
        return ""
    spans = pygments.highlight(code, lexer, pygments.formatters.HtmlFormatter(nowrap=True))
    return f'<pre class="highlight"><code>{spans}</code></pre>'


PARSER = markdown_it.MarkdownIt("commonmark", {"highlight": highlighted})
PARSER.enable(["table", "strikethrough"])


def html_path(path: str) -> str:
    """Returns the name that MkDocs gives to a file of the manual."""
    return re.sub(r"\.md$", ".html", re.sub(r"(^|/)README\.md$", r"\1index.md", path))


def text_of(inline: Any) -> str:
    return "".join(" " if part.type == "softbreak" else part.content for part in inline.children)


def add_section(page: Page, opening: Any, title: str) -> None:
    slug = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
    taken = {section.anchor for section in page.sections}
    names = itertools.chain([slug], (f"{slug}-{number}" for number in itertools.count(1)))
    anchor = next(name for name in names if name not in taken)
    opening.attrSet("id", anchor)
    page.sections.append(Section(int(opening.tag[1]), anchor, title))


def add_link(page: Page, path: str, line: int, token: Any) -> None:
    attribute = "src" if token.type == "image" else "href"
    written = token.attrGet(attribute)
    url = urllib.parse.urlsplit(written)
    if url.scheme or url.netloc:
        if token.type == "image":
            page.problems.append((line, f"{written} needs a network; put the picture into docs/"))
        return
    file = posixpath.join(posixpath.dirname(path), url.path) if url.path else path
    page.links.append(Link(line, written, urllib.parse.unquote(posixpath.normpath(file)),
                           urllib.parse.unquote(url.fragment)))
    token.attrSet(attribute, url._replace(path=html_path(url.path)).geturl())


def add_diagram(page: Page, line: int, fence: Any) -> None:
    try:
        fence.content = f'<figure class="diagram">{diagrams.svg_of(fence.content)}</figure>\n'
        fence.type = "html_block"
    except diagrams.Unsupported as error:
        page.problems.append((line, str(error)))


def render(path: str, markdown: str) -> Page:
    """`path` is the page's path below docs/."""
    page, line = Page(), 1
    tokens = PARSER.parse(markdown)
    for index, token in enumerate(tokens):
        line = token.map[0] + 1 if token.map else line
        if token.type == "heading_open":
            add_section(page, token, text_of(tokens[index + 1]))
        elif token.type == "fence" and token.info.strip() == "mermaid":
            add_diagram(page, line, token)
        for part in token.children or ():
            if part.type in ("link_open", "image"):
                add_link(page, path, line, part)
    page.html = PARSER.renderer.render(tokens, PARSER.options, {})
    return page


def problems_of(pages: dict[str, Page], files: set[str]) -> Iterator[str]:
    """`files` has the paths of all files below docs/."""
    anchors = {path: set(re.findall(r'<(?:h\d|a) (?:id|name)="([^"]+)"', page.html))
               for path, page in pages.items()}
    for path, page in pages.items():
        for line, problem in page.problems:
            yield f"docs/{path}:{line}: {problem}"
        for link in page.links:
            where = f"docs/{path}:{link.line}: {link.written}"
            if link.file not in files:
                yield f"{where} leads to no file in docs/"
            elif link.anchor and link.file in pages and link.anchor not in anchors[link.file]:
                yield f"{where} leads to no heading of docs/{link.file}"
