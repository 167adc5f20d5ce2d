"""Draws the manual's Mermaid diagrams as SVG: flowcharts with Graphviz, sequences with mscgen.

Debian has no package of Mermaid, so this file translates the part of its language that the manual
uses.  Any other statement is refused, so that no picture silently lacks a part.
"""

import re
import subprocess
import textwrap
from collections.abc import Iterator

FILL, BORDER = "#eef3fb", "#5a78a8"

# A name, and perhaps a label in the brackets that choose its shape.
NODE = re.compile(r'\s*(\w+)(?:(\(\[|\[\(|\[|\(|\{)("[^"]*"|[^"\])}]*)[\])}]+)?\s*')
SHAPES = {"[": "shape=box", "(": 'style="filled,rounded"', "([": 'style="filled,rounded"',
          "[(": "shape=cylinder", "{": "shape=diamond"}
# An arrow or a line, with its label in the middle (-- label -->) or behind it (-->|label|).
EDGE = re.compile(r"(?P<back><?)(?:(?:--|-\.) (?P<middle>.+?) )?"
                  r"(?P<line>-->|---|-?\.->|-?\.-)(?:\|(?P<behind>[^|]*)\|)?")
ARROWS = {"->>": "=>", "-->>": ">>"}


class Unsupported(Exception):
    def __init__(self, statement: str) -> None:
        super().__init__(f"the site cannot draw '{statement}'; write the diagram without it, or "
                         "extend tools/site/diagrams.py")


def quoted(label: str, columns: int) -> str:
    """Returns a string for Graphviz or mscgen.  Mermaid wraps long labels, and they do not."""
    lines = [line for part in re.split(r"<br ?/?>", label.strip().strip('"'))
             for line in textwrap.wrap(part, columns, break_long_words=False,
                                       break_on_hyphens=False)]
    return '"' + r"\n".join(line.replace("\\", "\\\\").replace('"', r"\"") for line in lines) + '"'


def chain(statement: str, groups: set[str]) -> Iterator[str]:
    """Translates a node, or nodes that are joined by edges."""
    position, previous, attributes = 0, "", ""
    while (node := NODE.match(statement, position)) and node[1] not in groups:
        name = f'"{node[1]}"'
        yield f"{name} [label={quoted(node[3], 32)} {SHAPES[node[2]]}]" if node[2] else name
        if previous:
            yield f"{previous} -> {name} [{attributes}]"
        if node.end() == len(statement):
            return
        if not (edge := EDGE.match(statement, node.end())):
            break
        direction = "both" if edge["back"] else "forward" if ">" in edge["line"] else "none"
        attributes = (f"label={quoted(edge['middle'] or edge['behind'] or '', 24)} "
                      f"dir={direction} style={'dashed' if '.' in edge['line'] else 'solid'}")
        position, previous = edge.end(), name
    raise Unsupported(statement)


def flowchart(direction: str, statements: list[str]) -> Iterator[str]:
    font = "fontname=Helvetica fontsize=11"
    yield f'digraph {{ graph [rankdir={direction} {font} color="#bbbbbb" ranksep=0.35 nodesep=0.4]'
    yield f'node [shape=box style=filled fillcolor="{FILL}" color="{BORDER}" {font}]'
    yield f'edge [color="#555555" arrowsize=0.7 {font}]'
    groups = set(re.findall(r"^subgraph (\w+)", "\n".join(statements), re.M))
    for statement in statements:
        if group := re.fullmatch(r"subgraph (\w+)(?: ?\[(.*)\])?", statement):
            yield f"subgraph cluster_{group[1]} {{ label={quoted(group[2] or group[1], 60)}"
        elif statement == "end":
            yield "}"
        else:
            yield from chain(statement, groups)
    yield "}"


def sequence(statements: list[str]) -> Iterator[str]:
    found = re.findall(r"^participant (\w+)(?: as (.*))?$", "\n".join(statements), re.M)
    names = [name for name, _ in found]
    width = 880
    columns = width // max(len(names), 1) // 6

    def label(text: str, first: str, last: str, extra: int) -> str:
        span = abs(names.index(first) - names.index(last)) + extra
        return f"label={quoted(text, columns * max(span, 1) - 2)}"

    yield f'msc {{ width="{width}";'
    yield ", ".join(f'"{name}" [label={quoted(title or name, columns)}]'
                    for name, title in found) + ";"
    known = "|".join(names)
    for statement in statements:
        if message := re.fullmatch(rf"({known}) ?(--?>>) ?({known}): (.*)", statement):
            sender, arrow, receiver, text = message.groups()
            yield f'"{sender}" {ARROWS[arrow]} "{receiver}" [{label(text, sender, receiver, 0)}];'
        elif note := re.fullmatch(rf"Note over ({known})(?:, ?({known}))?: (.*)", statement):
            first, last = note[1], note[2] or note[1]
            yield (f'"{first}" box "{last}" [{label(note[3], first, last, 1)}, '
                   f'textbgcolour="{FILL}", linecolour="{BORDER}"];')
        elif block := re.fullmatch(r"(opt|alt|else|loop) (.*)", statement):
            word = {"opt": "only if", "alt": "if"}.get(block[1], block[1])
            yield f"--- [label={quoted(f'{word}: {block[2]}', 100)}];"
        elif statement == "end":
            yield "---;"
        elif not re.fullmatch(r"participant \w+( as .*)?", statement):
            raise Unsupported(statement)
    yield "}"


def svg_of(mermaid: str) -> str:
    lines = [line.strip() for line in mermaid.splitlines()]
    kind, *statements = [line for line in lines if line and not line.startswith("%%")] or [""]
    if header := re.fullmatch(r"flowchart (TB|TD|LR)", kind):
        command, source = ["dot", "-Tsvg"], flowchart(header[1].replace("TD", "TB"), statements)
    elif kind == "sequenceDiagram":
        command, source = ["mscgen", "-T", "svg", "-o", "-"], sequence(statements)
    else:
        raise Unsupported(kind)
    drawn = subprocess.run(command, input="\n".join(source), capture_output=True, text=True)
    if drawn.returncode != 0:
        raise Unsupported(f"{kind}: {drawn.stderr.strip()}")
    # Graphviz's titles would show the diagram's internal names as tooltips.
    return re.sub(r"<title>.*?</title>", "", drawn.stdout[drawn.stdout.index("<svg"):])
