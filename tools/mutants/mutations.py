"""The small changes that can be made to a C++ source, each as a patch and behind a switch."""

import difflib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from cpp_tokens import ASSIGNMENTS, Tokens

SWITCH_HEADER = "drawn_switch.h"
# Stands for the mutant's number in Mutation.switched.
_ID = "@ID@"

_FLIPPED = {"==": "!=", "!=": "==", "<": ">", ">": "<", "<=": ">=", ">=": "<="}
_SHIFTED = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
_OPPOSITE = {"+": "-", "-": "+", "min": "max", "max": "min", "true": "false", "false": "true"}
_KEYWORDS = {"if", "else", "for", "while", "do", "switch", "case", "default", "using", "return",
             "auto", "const", "new", "delete", "throw", "struct", "class", "try", "catch"}
# What may stand before `(` in an expression that changes nothing.
_WITHOUT_EFFECT = {"!", "(", "size", "empty", "contains", "has_value", "ok", "begin", "end", "now"}
# Assertions and coverage points belong to the tester, not to the code that it tests.
_TESTER = {"HOLDFAST_CHECK", "HOLDFAST_REQUIRE", "HOLDFAST_UNREACHABLE", "maybe", "reach",
           "static_assert"}


@dataclass(frozen=True)
class Mutation:
    """Replaces the characters from `start` to before `end` of the file `path`."""

    path: str
    line: int
    last_line: int
    start: int
    end: int
    kind: str
    before: str
    after: str
    switched: str  # `before` or `after`, as the switch says; has as many lines as `before`

    def patch(self, text: str) -> str:
        head, tail = text[:self.start], text[self.end:]
        if not self.after and tail.startswith("\n"):
            head, tail = head.rstrip(" "), tail[1:]
        return "".join(difflib.unified_diff(
            text.splitlines(True), (head + self.after + tail).splitlines(True),
            f"a/{self.path}", f"b/{self.path}"))


def with_switches(text: str, mutations: Mapping[int, Mutation],
                  insertions: Iterable[tuple[int, str]] = ()) -> str:
    """The source with these mutations, which must not overlap, and with these texts inserted at
    their offsets.  Every line keeps its number."""
    edits = [(at, at, inserted) for at, inserted in insertions]
    for number, mutation in mutations.items():
        switched = mutation.switched.replace(_ID, str(number))
        # A dropped statement only gets a prefix, so the lambdas in it have room for insertions.
        kept = mutation.before if switched.endswith(mutation.before) else ""
        edits.append((mutation.start, mutation.end - len(kept), switched.removesuffix(kept)))
    for start, end, new in sorted(edits, reverse=True):
        text = text[:start] + new + text[end:]
    return f'#include "{SWITCH_HEADER}"\n#line 1\n{text}'


def _mutation(tokens: Tokens, span: tuple[int, int], kind: str, after: str,
              switched: str) -> Mutation:
    start, end, source = tokens.all[span[0]].start, tokens.all[span[1]].end, tokens.source
    return Mutation(source.path, source.line_at(start), source.line_at(end), start, end, kind,
                    tokens.text(*span), after, switched)


def _choose(original: str, mutated: str) -> str:
    """Evaluates both expressions, so neither may have a side effect."""
    return f"::drawn::choose({_ID}, {original}, {mutated})"


def _function(result: str) -> str:
    """Through its parameters each operand is evaluated once."""
    return f"([](auto&& drawn_a, auto&& drawn_b) {{ return {result}; }})"


def _other_operator(tokens: Tokens, i: int, kind: str, other: str, result: str) -> Mutation:
    first, last = tokens.left_operand(i), tokens.right_operand(i)
    left = tokens.source.text[tokens.all[first].start:tokens.all[i].start]
    right = tokens.source.text[tokens.all[i].end:tokens.all[last].end]
    return _mutation(tokens, (first, last), kind, left + other + right,
                     f"{_function(result)}({left},{right})")


def _comparisons(tokens: Tokens, i: int) -> Iterator[Mutation]:
    for kind, others in (("flipped comparison", _FLIPPED), ("shifted comparison", _SHIFTED)):
        if tokens[i] in others and tokens.is_binary(i):
            other = others[tokens[i]]
            result = _choose(f"drawn_a {tokens[i]} drawn_b", f"drawn_a {other} drawn_b")
            yield _other_operator(tokens, i, kind, other, result)


def _arithmetic(tokens: Tokens, i: int) -> Iterator[Mutation]:
    if tokens[i] not in ("+", "-") or not tokens.is_binary(i):
        return
    if any(tokens[j][0] in "\"'" for j in tokens.outer(tokens.left_operand(i))):
        return
    other = _OPPOSITE[tokens[i]]
    # The other operator is evaluated only in the mutant, because it may check for an overflow.
    result = f"::drawn::take({_ID}) ? drawn_a {other} drawn_b : drawn_a {tokens[i]} drawn_b"
    yield _other_operator(tokens, i, "wrong operator", other, result)
    if tokens[i + 1] == "1":
        yield _mutation(tokens, (i + 1, i + 1), "wrong operand", "0", _choose("1", "0"))


def _extremes(tokens: Tokens, i: int) -> Iterator[Mutation]:
    if tokens[i] != "std" or tokens[i + 2] not in ("min", "max"):
        return
    last = tokens.partner.get(i + 3, i + 2) if tokens[i + 3] == "<" else i + 2
    if tokens[last + 1] == "(" and tokens[last + 2] != "{":
        name = tokens.text(i, last)
        other = name.replace(tokens[i + 2], _OPPOSITE[tokens[i + 2]], 1)
        result = _choose(f"{name}(drawn_a, drawn_b)", f"{other}(drawn_a, drawn_b)")
        yield _mutation(tokens, (i, last), "wrong operator", other, _function(result))


def _truth_values(tokens: Tokens, i: int) -> Iterator[Mutation]:
    if tokens[i] in ("true", "false") and tokens[i - 1] in ("=", "return"):
        other = _OPPOSITE[tokens[i]]
        yield _mutation(tokens, (i, i), "wrong operand", other, _choose(tokens[i], other))


def _may_have_effect(tokens: Tokens, first: int, last: int) -> bool:
    """Then leaving it out may change a run even where its value does not."""
    return any(tokens[i] in ASSIGNMENTS or tokens[i] in ("++", "--")
               or (tokens[i] == "(" and i > first and not tokens.is_binary(i - 1)
                   and tokens[i - 1] not in _WITHOUT_EFFECT)
               for i in range(first, last + 1))


def _conditions(tokens: Tokens, i: int) -> Iterator[Mutation]:
    if tokens[i] not in ("&&", "||") or not tokens.is_binary(i):
        return
    neutral = "true" if tokens[i] == "&&" else "false"
    spans = [(i + 1, tokens.right_operand(i))]
    first = tokens.left_operand(i)
    if not any(tokens[j] == tokens[i] for j in tokens.outer(first) if j < i):
        spans.append((first, i - 1))
    for span in spans:
        original = f"static_cast<bool>({tokens.text(*span)})"
        if _may_have_effect(tokens, *span):
            switched = f"(::drawn::take({_ID}) ? {neutral} : {original})"
        else:
            switched = (f"(::drawn::take({_ID}, false) && ::drawn::take({_ID}) ? {neutral} : "
                        f"{_choose(original, neutral)})")
        yield _mutation(tokens, span, "dropped condition", neutral, switched)


def _is_early_return(tokens: Tokens, first: int, last: int) -> bool:
    """Other code follows the `if` that it ends, so the function still returns a value."""
    if tokens.controls(first - 1) == "if":
        return tokens[last + 1] != "else"
    return tokens.controls(tokens.parent[first] - 1) == "if" and tokens[last + 2] != "else"


def _is_expression(tokens: Tokens, outer: list[int]) -> bool:
    """A call, an assignment or an increment.  A declaration has white space before its name."""
    if tokens[outer[0]] in _KEYWORDS or tokens[outer[0]] in ("{", "[", "(", ";"):
        return False
    for previous, i in zip(outer, outer[1:]):
        if tokens[i] in ASSIGNMENTS:
            break
        apart = tokens.all[tokens.partner.get(previous, previous)].end < tokens.all[i].start
        if apart and tokens[i] not in (".", "->"):
            return False
    return True


def _statements(tokens: Tokens, i: int) -> Iterator[Mutation]:
    if not tokens.begins_statement(i):
        return
    outer = tokens.outer(i)
    if not outer or tokens[last := outer[-1]] != ";":
        return
    if _is_expression(tokens, outer) or tokens[i] == "return" and _is_early_return(tokens, i, last):
        is_body = tokens.controls(i - 1) or tokens[i - 1] in ("else", ":")
        yield _mutation(tokens, (i, last), "dropped statement", "{}" if is_body else "",
                        f"if (::drawn::take({_ID})) {{}} else {tokens.text(i, last)}")


@dataclass(frozen=True)
class _Variable:
    name: str
    type: str
    visible: range  # of tokens


def _variables(tokens: Tokens) -> Iterator[_Variable]:
    """Parameters and local variables that are values or constant references of a named type."""
    for i in range(len(tokens.all)):
        if not tokens.is_name(i) or tokens[i + 1] not in (",", ")", "=", ";", "{"):
            continue
        last = i - 2 if tokens[i - 1] == "&" and not tokens.is_binary(i - 1) else i - 1
        first = last
        while tokens[first - 1] == "::":
            first -= 2
        if (not tokens.is_name(last) or tokens[last] in _KEYWORDS
                or (last < i - 1 and tokens[first - 1] != "const")):
            continue
        begin, block = tokens.outer(i)[-1], tokens.parent[i]
        if tokens[block] == "(":
            block = tokens.partner[block] + 1
            while tokens[block] in ("const", "override", "noexcept"):
                block += 1
            begin = block
        if block in tokens.blocks:
            yield _Variable(tokens[i], tokens.text(first, last),
                            range(begin, tokens.partner[block]))


def _other_variables(tokens: Tokens, i: int, variables: list[_Variable]) -> Iterator[Mutation]:
    """Where a variable is read, another one of the same type."""
    is_read = ((tokens[i - 1] in ("(", ",", "{", "=") or tokens.is_binary(i - 1))
               and (tokens[i + 1] in (")", ",", "}", ";") or tokens.is_binary(i + 1))
               and tokens[i - 2] != "move" and tokens[tokens.parent[i]] != "[")
    if not is_read or not tokens.is_name(i):
        return
    types = {variable.name: variable.type for variable in variables if i in variable.visible}
    for name, type_ in types.items():
        if name != tokens[i] and type_ == types.get(tokens[i]):
            yield _mutation(tokens, (i, i), "wrong operand", name,
                            f"::drawn::choose_variable({_ID}, {tokens[i]}, {name})")


def _left_alone(tokens: Tokens) -> set[int]:
    """Assertions, checks of state, coverage points with their conditions, and what the compiler
    evaluates."""
    found: set[int] = set()
    for block in tokens.blocks:
        if tokens.block_around(block) < 0 and "check_state" in tokens.function_around(block + 1)[0]:
            found.update(range(block, tokens.partner[block]))
    for i in range(len(tokens.all)):
        if tokens[i] in _TESTER and tokens[i + 1] == "(":
            first = i
            while tokens[first - 1] in (".", "->"):
                first = tokens.partner[first - 2] - 1 if tokens.closes(first - 2) else first - 2
            if tokens.controls(first - 1) == "if":
                first = tokens.partner[first - 1]
            found.update(range(first, tokens.partner[i + 1] + 1))
        elif tokens[i] == "constexpr":
            last = next((j for j in tokens.outer(i) if tokens[j] in (";", "{")
                         or tokens[j - 2] == "if"), i)
            found.update(range(i, tokens.partner.get(last, last)))
    return found


def dropped_statements(tokens: Tokens) -> Iterator[tuple[int, Mutation]]:
    """Each with its first token."""
    left_alone = _left_alone(tokens)
    for i in range(len(tokens.all)):
        if i not in left_alone:
            yield from ((i, mutation) for mutation in _statements(tokens, i))


def mutations_of(path: str, text: str) -> list[Mutation]:
    """All that can be made within the functions of this source.  Some will not compile."""
    tokens = Tokens(path, text)
    left_alone, variables = _left_alone(tokens), list(_variables(tokens))
    found: list[Mutation] = []
    for i in range(len(tokens.all)):
        if i in left_alone or tokens.block_around(i) < 0:
            continue
        for operator in (_comparisons, _arithmetic, _extremes, _truth_values, _conditions,
                         _statements):
            found += operator(tokens, i)
        found += _other_variables(tokens, i, variables)
    return found
