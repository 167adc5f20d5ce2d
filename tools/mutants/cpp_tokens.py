"""The tokens of a C++ source, with its brackets, statements and operands.

This is no parser.  It relies on clang-format: a binary operator has white space on both sides, and
the brackets of a template have none before them.
"""

import pathlib
import re
import sys
from dataclasses import dataclass

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lint"))

from tree import Source  # noqa: E402

_TOKEN = re.compile(r"""[A-Za-z_]\w*|\d[\w'.]*|"\s*"|'\s*'|::|->|\+\+|--|&&|\|\||<=>|<<=?"""
                    r"""|(?<=\s)>>=?|[-+*/%&|^<>=!]=|\S""")
_DIRECTIVE = re.compile(r"^[ \t]*#(?:.*\\\n)*.*", re.M)
ASSIGNMENTS = {"=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<=", ">>="}
_LOOSEST_FIRST = ("||", "&&", "|", "^", "&", "== !=", "< <= > >=", "<=>", "<< >>", "+ -", "* / %")
_PRECEDENCE = {operator: level for level, operators in enumerate(_LOOSEST_FIRST)
               for operator in operators.split()}
_ENDS_OPERAND = ASSIGNMENTS | {";", ",", "?", ":", "return", "else", "case", "throw"}
_DECLARES_SCOPE = {"namespace", "class", "struct", "union", "enum"}


@dataclass(frozen=True)
class Token:
    text: str
    start: int
    end: int


class Tokens:
    """Methods take and return indexes of tokens; a range includes its first and its last token."""

    def __init__(self, path: str, text: str) -> None:
        self.source = Source(path, text)
        self._code = _DIRECTIVE.sub(lambda m: " " * len(m[0]), self.source.code)
        self.all = [Token(m[0], m.start(), m.end()) for m in _TOKEN.finditer(self._code)]
        self.partner: dict[int, int] = {}  # of each bracket
        self._match_brackets()
        self.parent: list[int] = []  # the innermost bracket around each token, or -1
        around = [-1]
        for i in range(len(self.all)):
            if self.closes(i):
                around.pop()
            self.parent.append(around[-1])
            if self.opens(i):
                around.append(i)
        self.blocks = {i for i in self.partner if self[i] == "{" and self._holds_statements(i)}

    def __getitem__(self, i: int) -> str:
        return self.all[i].text if 0 <= i < len(self.all) else ""

    def _match_brackets(self) -> None:
        stack: list[int] = []
        for i, token in enumerate(self.all):
            attached = not self._code[token.start - 1].isspace()
            if token.text in (")", "]", "}", ";"):
                while stack and self[stack[-1]] == "<":
                    stack.pop()
            closes_template = token.text == ">" and attached and stack and self[stack[-1]] == "<"
            if token.text in ("(", "[", "{") or (token.text == "<" and attached):
                stack.append(i)
            elif closes_template or (token.text in (")", "]", "}") and stack):
                opener = stack.pop()
                self.partner[opener], self.partner[i] = i, opener

    def _holds_statements(self, brace: int) -> bool:
        i = brace - 1
        while i >= 0 and self[i] not in (";", "{", "}", ")"):
            if self[i] in _DECLARES_SCOPE:
                return False
            i -= 1
        return ";" in self._code[self.all[brace].start:self.all[self.partner[brace]].start]

    def opens(self, i: int) -> bool:
        return self.partner.get(i, i) > i

    def closes(self, i: int) -> bool:
        return self.partner.get(i, i) < i

    def text(self, first: int, last: int) -> str:
        """As it is written, with strings and comments."""
        return str(self.source.text[self.all[first].start:self.all[last].end])

    def is_name(self, i: int) -> bool:
        return self[i].isidentifier()

    def is_binary(self, i: int) -> bool:
        return (self[i] in _PRECEDENCE and self._code[self.all[i].start - 1].isspace()
                and self._code[self.all[i].end].isspace())

    def block_around(self, i: int) -> int:
        """The opening brace of the innermost block of statements, or -1 outside functions."""
        i = self.parent[i]
        while i >= 0 and i not in self.blocks:
            i = self.parent[i]
        return i

    def function_around(self, i: int) -> tuple[str, tuple[int, int]]:
        """The name of the function that holds this token, and the range of its definition."""
        while (block := self.block_around(i)) >= 0:
            i = block
        first = i
        while first > 0 and not (self[first - 1] in (";", "{") or self._ends_definition(first - 1)):
            first = min(self.partner.get(first - 1, first), first - 1)
        head = self._code[self.all[first].start:self.all[i].start]
        name = re.search(r"[\w:~]+(?=\()|operator\S+?(?=\()", head)
        return name[0] if name else "", (first, self.partner[i])

    def _ends_definition(self, i: int) -> bool:
        """The braces of a constructor's `member_{value}` end none."""
        return self[i] == "}" and self[i + 1] not in (",", "{")

    def controls(self, i: int) -> str:
        """The keyword, if this token is the `)` of `if (...)`, `for (...)` or `while (...)`."""
        keyword = self[self.partner[i] - 1] if self[i] == ")" and self.closes(i) else ""
        return keyword if keyword in ("if", "for", "while") else ""

    def _ends_block(self, i: int) -> bool:
        return self[i] == "}" and self.partner.get(i) in self.blocks

    def begins_statement(self, i: int) -> bool:
        if self.parent[i] not in self.blocks:
            return False
        if self[i - 1] == ":":
            line = self._code[:self.all[i - 1].start].rpartition("\n")[2]
            return line.lstrip().startswith(("case ", "default"))
        return (self[i - 1] in (";", "else") or i - 1 == self.parent[i]
                or self._ends_block(i - 1) or bool(self.controls(i - 1)))

    def outer(self, first: int) -> list[int]:
        """From here to the next `;` or closing bracket, without what lies within brackets."""
        found, i = [], first
        while i < len(self.all) and not self.closes(i):
            found.append(i)
            if self[i] == ";":
                break
            i = self.partner.get(i, i) + 1
        return found

    def _ends_operand(self, i: int, level: int) -> bool:
        return self[i] in _ENDS_OPERAND or (self.is_binary(i) and _PRECEDENCE[self[i]] < level)

    def left_operand(self, operator: int) -> int:
        """Its first token."""
        i = operator - 1
        while not (i < 0 or self.opens(i) or self.controls(i) or self._ends_block(i)
                   or self._ends_operand(i, _PRECEDENCE[self[operator]])):
            i = self.partner.get(i, i) - 1
        return i + 1

    def right_operand(self, operator: int) -> int:
        """Its last token."""
        last = operator
        for i in self.outer(operator + 1):
            if self._ends_operand(i, _PRECEDENCE[self[operator]] + 1):
                break
            last = self.partner.get(i, i)
        return last
