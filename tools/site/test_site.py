"""Builds small manuals with the settings of ./dev docs."""

import pathlib
import re
import shutil
import subprocess

import pytest

# Installing MkDocs and Graphviz takes too long for each run of CI.
pytestmark = pytest.mark.night("site")

HERE = pathlib.Path(__file__).resolve().parent
MANUAL = {
    "README.md": "# Manual\n\n[Second](start/b.md#the---seed-flag), [first](start/a.md)\n",
    "start/a.md": "# Alpha\n\n## Again\n\n## Again\n\n[Up](../README.md), [down](#again-1)\n",
    "start/b.md": "# Beta\n\n## The `--seed` flag\n",
}


def build(root, pages):
    """Returns how MkDocs ended; the site is in root/build/site."""
    shutil.copytree(HERE, root / "tools/site")
    for path, text in (MANUAL | pages).items():
        (root / "docs" / path).parent.mkdir(parents=True, exist_ok=True)
        (root / "docs" / path).write_text(text)
    return subprocess.run(["/usr/bin/python3", "-m", "mkdocs", "build", "--config-file",
                           root / "tools/site/mkdocs.yml"], capture_output=True, text=True)


def html_of(root, markdown):
    built = build(root, {"start/new.md": "# New\n\n" + markdown})
    assert built.returncode == 0, built.stderr
    return (root / "build/site/start/new.html").read_text()


@pytest.mark.parametrize("path, text, message", [
    ("start/new.md", "# New\n\n[x](gone.md)", "start/new.md:3: gone.md leads to no file"),
    ("start/new.md", "# New\n\n[x](a.md#gone)", "a.md#gone leads to no heading"),
    ("start/new.md", "# New\n\n| a |\n|---|\n| [x](#gone) |", "new.md:5: #gone leads to no head"),
    ("start/new.md", "# New\n\n![x](gone.png)", "gone.png leads to no file"),
    ("start/new.md", "# New\n\n![x](https://example.org/x.png)", "x.png needs a network"),
    ("start/new.md", "# New\n\n```mermaid\npie\n```", "cannot draw 'pie'"),
    ("start/new.md", "# New\n\n```mermaid\nflowchart LR\na --o b\n```", "cannot draw 'a --o b'"),
    ("start/new.md", "No title", "begin the page with '# Title'"),
    ("other/new.md", "# New", "add the folder to SECTIONS"),
], ids=["link", "anchor", "own_anchor", "picture", "remote_picture", "kind_of_diagram", "arrow",
        "title", "folder"])
def test_a_fault_fails_the_build(tmp_path, path, text, message):
    built = build(tmp_path, {path: text})
    assert built.returncode != 0
    assert message in built.stderr


def test_the_side_bar_follows_the_front_page_and_has_new_pages(tmp_path):
    side_bar = html_of(tmp_path, "").partition("md-nav--primary")[2].partition("<article")[0]
    assert re.findall(r">\s*(\w+)\s*</a>", side_bar)[:4] == ["Home", "Beta", "Alpha", "New"]


def test_lists_are_read_as_on_github(tmp_path):
    page = html_of(tmp_path, "Text:\n* outer\n  * inner\n\n1. step\n   ```\n   code\n   ```\n")
    assert ("<p>Text:</p><ul><li>outer<ul><li>inner</li></ul></li></ul>"
            "<ol><li>step<pre><code>code</code></pre></li></ol>") in page.replace("\n", "")


def test_diagrams_become_pictures(tmp_path):
    page = html_of(tmp_path, "```mermaid\nflowchart LR\na[one] -- two --> b([three])\n```\n"
                   "```mermaid\nsequenceDiagram\nparticipant A as four\nparticipant B as five\n"
                   "A->>B: six\nNote over A,B: seven\n```\n")
    figures = page.split("<figure")[1:]
    assert [set(re.findall(r">\s*(\w+)\s*</text>", figure)) for figure in figures] == [
        {"one", "two", "three"}, {"four", "five", "six", "seven"}]
