"""The manual describes today's product in plain English: README.md and the pages below docs/.

Its links lead somewhere, also in the package, and so do the names of pages in other files.
"""

import itertools
import posixpath
import re
from collections.abc import Iterator

from tree import Finding, Tree

COLUMNS_MAX = 100

_MONTH = ("(?:January|February|March|April|May|June|July|August|September|October|November"
          "|December)")
_DATE = re.compile(rf"\b20\d\d-\d\d-\d\d\b|\b{_MONTH} (?:\d{{1,2}}, )?20\d\d\b")
# Commits and cores.  Keys of records have no letters, and bytes are written in pairs.
_HASH = re.compile(r"\b(?=[0-9a-f]*[a-f])(?=[0-9a-f]*\d)[0-9a-f]{7,64}\b")
_PAST_RUN = re.compile(
    r"\b(?:(?:in|than) earlier runs|in the last run|when this was written|at the time of writing"
    r"|last measured|(?:was|were) measured on|rounds in turns|seeds were played)\b", re.I)
# What stands here instead of plain English, and what to write.
DIALECT = {
    r"whoever": "name the actor: the caller, a client, the operator",
    r"for ever": "forever, or: never stops",
    r"anew": "again",
    r"in vain": "without success",
    r"mend(?:s|ed|ing)?": "fix",
    r"befalls?|befell": "happens to",
    r"wants (?:at most|at least|to be)": "must be",
    r"is told of": "learns of",
}
_DIALECT = [(re.compile(rf"\b(?:{words})\b", re.I), instead) for words, instead in DIALECT.items()]

_FENCE = re.compile(r"\s*(?:```|~~~)")
_CODE = re.compile(r"`[^`]*`")
_LINK = re.compile(r"\]\(([^()\s]+)\)")
_HEADING = re.compile(r"#{1,6} +(.*?)\s*$")
_ANCHOR = re.compile(r'<a (?:id|name)="([^"]+)"')
# A page as it is named in the repository, or where the package installs docs/.
_NAMED_PAGE = re.compile(r"(?:(?<![\w/.-])docs|/usr/share/doc/holdfast)/([\w/.-]+\.md)\b")
# These hold what earlier releases stored, inputs of fuzzers, or made-up pages.
_NOT_READ = ("tools/tests/stored/0.", "tools/fuzz/corpus/", "tools/lint/lint_test.py")


def is_page(path: str) -> bool:
    return path == "README.md" or (path.startswith("docs/") and path.endswith(".md"))


def lines_of(text: str) -> Iterator[tuple[int, str, bool]]:
    """Number, line, and whether it is prose: not within a fence."""
    fenced = False
    for number, line in enumerate(text.split("\n"), 1):
        if _FENCE.match(line):
            fenced = not fenced
            yield number, line, False
        else:
            yield number, line, not fenced


def anchors_of(text: str) -> set[str]:
    """What `#...` can lead to, as GitHub names it."""
    found: set[str] = set()
    for _, line, prose in lines_of(text):
        if not prose:
            continue
        found.update(_ANCHOR.findall(line))
        if heading := _HEADING.match(line):
            title = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading[1])
            slug = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
            # The second heading of a name gets a number.
            names = itertools.chain([slug], (f"{slug}-{n}" for n in itertools.count(1)))
            found.add(next(name for name in names if name not in found))
    return found


def wrong_with_link(tree: Tree, page: str, target: str) -> str | None:
    if re.match(r"[a-z][a-z+.-]*:", target):
        return None
    path, _, anchor = target.partition("#")
    file = posixpath.normpath(posixpath.join(posixpath.dirname(page), path)) if path else page
    if file not in tree.files and not any(f.startswith(file + "/") for f in tree.files):
        return f"{target} leads to no file; name one that exists"
    if page.startswith("docs/") and not file.startswith("docs/"):
        return (f"{target} leaves docs/, so it leads nowhere in the package; "
                "name the file without a link")
    if anchor and file.endswith(".md") and anchor not in anchors_of(tree.read(file)):
        return f"{target} leads to no heading of {file}; name one that exists"
    return None


def wrong_in_language(text: str) -> Iterator[str]:
    for pattern, instead in _DIALECT:
        if found := pattern.search(text):
            yield f"'{found[0]}' is not plain English; write: {instead}"


def wrong_in_words(line: str, prose: bool) -> Iterator[str]:
    """What is wrong wherever it stands, and, in prose, with its language."""
    if found := _HASH.search(line):
        yield f"'{found[0]}' names a commit or a core; describe what is true of the present one"
    if not prose:
        return
    text = _CODE.sub("", line)
    if found := _DATE.search(text):
        yield f"'{found[0]}': the manual has no dates; say what is true today"
    if found := _PAST_RUN.search(text):
        yield f"'{found[0]}' tells of a past run; say what holds, or leave it to the commit"
    yield from wrong_in_language(text)


def check_page(tree: Tree, path: str) -> Iterator[Finding]:
    for number, line, prose in lines_of(tree.read(path)):
        for wrong in wrong_in_words(line, prose):
            yield Finding(path, number, "doc-words", wrong)
        if not prose:
            continue
        for target in _LINK.findall(_CODE.sub("", line)):
            if wrong_link := wrong_with_link(tree, path, target):
                yield Finding(path, number, "doc-link", wrong_link)
        # Tables and pictures cannot be wrapped.
        if len(line) > COLUMNS_MAX and not line.lstrip().startswith(("|", "![")):
            yield Finding(path, number, "doc-columns",
                          f"{len(line)} columns; wrap prose at {COLUMNS_MAX}")


def check_named_pages(tree: Tree, path: str) -> Iterator[Finding]:
    text = (tree.root / path).read_text(encoding="utf-8", errors="replace")
    if is_page(path):
        text = _LINK.sub("]", text)  # check_page() reports these
    for found in _NAMED_PAGE.finditer(text):
        if f"docs/{found[1]}" not in tree.files:
            yield Finding(path, text.count("\n", 0, found.start()) + 1, "doc-link",
                          f"{found[0]} is no page of the manual; name one that exists")


def check(tree: Tree) -> Iterator[Finding]:
    for path in tree.files:
        if is_page(path):
            yield from check_page(tree, path)
        if not path.startswith(_NOT_READ):
            yield from check_named_pages(tree, path)
