"""Four classes of bugs, each made by dropping one statement wherever its pattern occurs."""

import dataclasses
import re
from collections import Counter
from collections.abc import Iterator, Mapping

from cpp_tokens import Tokens
from mutations import Mutation, dropped_statements

COUNTER, FLAG, CACHE, TIMER = CLASSES = ("counter not decreased", "flag not reset",
                                         "cache not invalidated", "timer not started again")
_PLACE = r"(?P<place>\*?\w+(?:(?:\.|->)\w+|\[[^\]]*\]|\([^()]*\))*?)"
_DOT = r"(?:\.|->)"
# The first match counts.  A rule with a place holds only where that place outlives the call.
_RULES = [(kind, re.compile(pattern)) for kind, pattern in (
    (COUNTER, rf"{_PLACE} (?:-= .*|= 0)"),
    (FLAG, rf"{_PLACE} = (?:\S+ = )*false"),
    (TIMER, rf"\S*(?:timer|alarm)\w*{_DOT}(?:set|arm)\(.*"),
    (TIMER, rf"(?:\S+{_DOT})?(?:set_alarm|schedule_\w+|restart\w*)\((?!Instant::never).*"),
    (TIMER, rf"{_PLACE} = (?:\S+ = )*(?:std::max\(\S+, )?\S*\bnow(?:\(\)|\.steady)?(?: \+ .*)?"),
    (CACHE, rf"{_PLACE}{_DOT}(?:clear\(\)|reset\(\)|erase\w*\(.*)"),
    (CACHE, rf"std::erase(?:_if)?\( ?{_PLACE},.*"),
    (CACHE, rf"{_PLACE} = (?:\S+ = )*(?:{{}}|nullptr|std::nullopt)"),
    (CACHE, rf"(?:\S+{_DOT})?(?:forget|invalidate)\w*\(.*"))]
_NAME_CHARACTERS_MAX = 60


def _in_one_form(statement: str, amounts: set[str]) -> str:
    """A counter's statement reads the same whether the counter is a number or an Amount."""
    text = " ".join(statement.split()).removesuffix(";")
    if match := re.fullmatch(r"--(\S+)|(\S+)--", text):
        return f"{match[1] or match[2]} -= 1"
    match = re.fullmatch(rf"(\S*?(\w+)){_DOT}(?:remove\((.*)\)|clear\(\))", text)
    if match and match[2] in amounts:
        return f"{match[1]} -= {match[3]}" if match[3] else f"{match[1]} = 0"
    return text


def _outlives_call(place: str, function: str) -> bool:
    """It is a member, or is reached through a pointer or a reference."""
    root = re.findall(r"\w+", place)[0]
    return bool(re.search(r"_\b|->", place)
                or re.search(rf"\w& (?:\[[\w, ]*)?\b{root}\b", function))


def _class_of(statement: str, function: str) -> str | None:
    for kind, rule in _RULES:
        if match := rule.fullmatch(statement):
            place = match.groupdict().get("place")
            return kind if not place or _outlives_call(place, function) else None
    return None


def _in_file(path: str, text: str, amounts: set[str]) -> Iterator[tuple[str, Mutation]]:
    tokens, repeats = Tokens(path, text), Counter[str]()
    own_amounts = amounts | set(re.findall(r"\bAmount&? (\w+)", text))
    for first, mutation in dropped_statements(tokens):
        function, span = tokens.function_around(first)
        statement = _in_one_form(mutation.before, own_amounts)
        if kind := _class_of(statement, tokens.text(*span)):
            name = f"{path} {function}: {statement[:_NAME_CHARACTERS_MAX].rstrip()}"
            repeats[name] += 1
            yield (name + (f" #{repeats[name]}" if repeats[name] > 1 else ""),
                   dataclasses.replace(mutation, kind=kind))


def bugs_of_classes(sources: Mapping[str, str]) -> dict[str, Mutation]:
    """By a name of file, function and statement, which edits of other lines do not change."""
    amounts = {path: set(re.findall(r"\bAmount>?&? (\w+)", text)) for path, text in sources.items()}
    found: dict[str, Mutation] = {}
    for path, text in sorted(sources.items()):
        folder = path.rpartition("/")[0]
        own = amounts.get(path.removesuffix(".cc") + ".h")
        near = [names for other, names in amounts.items() if other.startswith(folder)]
        end = 0
        for name, mutation in _in_file(path, text, own or set().union(*near)):
            if mutation.start >= end:  # not within the lambda of another one
                found[name], end = mutation, mutation.end
    return found
