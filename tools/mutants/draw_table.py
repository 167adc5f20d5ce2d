"""The results of a draw, as lines for the terminal and as a Markdown table."""

import re
from collections import Counter

from draw_record import HARMS, Mutant, Record, Result

_UNSORTED = "not sorted yet"


def result_text(result: Result) -> str:
    if result.how:
        return f"found: {result.how}" + ("" if result.seed is None else f", seed {result.seed}")
    if result.passes:
        return f"survived: reached, by {result.passes} of {result.seeds} seeds"
    what = "never differs" if result.is_reached else "not reached"
    return f"survived: {what} in {result.seeds} seeds"


def _plain(text: str) -> str:
    return re.sub(r"([\\`*_\[\]<>|&~])", r"\\\1", " ".join(text.split()))


def _lines_of(mutant: Mutant, sign: str) -> str:
    lines = [line[1:] for line in mutant.patch.splitlines()[2:] if line.startswith(sign)]
    code = " ".join(" ".join(lines).split()).replace("|", "\\|").replace("`", "'")
    return f"`{code}`" if code else "nothing"


def _share(mutants: list[Mutant], record: Record) -> str:
    results, verdicts = record.results(), record.verdicts()
    hunted = [m for m in mutants if m.number in results]
    found = [results[m.number].how for m in hunted if results[m.number].how]
    survivors = Counter(HARMS[verdicts[m.key][0]] if m.key in verdicts else _UNSORTED
                        for m in hunted if not results[m.number].how)
    text = f"{len(found)} of {len(mutants)} found ({len(found) / len(mutants):.0%})"
    if by_tests := sum(how.startswith("test ") for how in found):
        text += f", {by_tests} of them by tests"
    if harmless := survivors[HARMS["none"]]:
        text += f", {len(found) / max(1, len(mutants) - harmless):.0%} without the harmless ones"
    if survivors:
        text += f"; {', '.join(f'{what}: {count}' for what, count in sorted(survivors.items()))}"
    if len(hunted) < len(mutants):
        text += f"; not hunted yet: {len(mutants) - len(hunted)}"
    return text


def totals(record: Record) -> str:
    """A line for each kind of mutant, and one for all."""
    draw = record.draw()
    mutants = draw.mutants if draw else []
    groups = {kind: [m for m in mutants if m.kind == kind]
              for kind in sorted({m.kind for m in mutants})} | {"all": mutants}
    return "\n".join(f"* {kind}: {_share(each, record)}" for kind, each in groups.items() if each)


def title(mutant: Mutant) -> str:
    return f"{mutant.number} {mutant.name or f'{mutant.path}:{mutant.line}'} ({mutant.kind})"


def verdict_text(mutant: Mutant, verdicts: dict[str, list[str]]) -> str:
    harm, reason = verdicts.get(mutant.key, ["", ""])
    return f"{HARMS[harm]}, because {reason}" if harm else _UNSORTED


def table(record: Record, command: str) -> str:
    """`command` names the draw."""
    draw = record.draw()
    assert draw is not None
    results, verdicts = record.results(), record.verdicts()
    rows = []
    for mutant in draw.mutants:
        result = results.get(mutant.number)
        verdict = _plain(verdict_text(mutant, verdicts)) if result and not result.how else ""
        rows.append(f"| {mutant.number} | `{mutant.path}:{mutant.line}` | {mutant.kind} "
                    f"| {_lines_of(mutant, '-')} → {_lines_of(mutant, '+')} "
                    f"| {_plain(result_text(result)) if result else 'not hunted yet'} "
                    f"| {verdict} |\n")
    return f"""# Drawn mutants

`{command}`: {draw.source}.

{totals(record)}

A reader sorts a survivor by adding `--harmless K "REASON"` or `--harmful K HARM "REASON"` to it.

| K | place | kind | change | result | verdict |
|---|---|---|---|---|---|
{"".join(rows)}"""
