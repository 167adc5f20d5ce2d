"""The results of a draw, as lines for the terminal and as a Markdown table."""

import re
from collections import Counter

from draw_record import Mutant, Record, Result


def result_text(result: Result) -> str:
    if not result.found:
        return f"survived: {result.how}"
    return f"found: {result.how}" + ("" if result.seed is None else f", seed {result.seed}")


def _plain(text: str) -> str:
    return re.sub(r"([\\`*_\[\]<>|&~])", r"\\\1", " ".join(text.split()))


def _lines_of(mutant: Mutant, sign: str) -> str:
    lines = [line[1:] for line in mutant.patch.splitlines()[2:] if line.startswith(sign)]
    code = " ".join(" ".join(lines).split()).replace("|", "\\|").replace("`", "'")
    return f"`{code}`" if code else "nothing"


def totals(record: Record) -> str:
    draw, results, verdicts = record.draw(), record.results(), record.verdicts()
    mutants = draw.mutants if draw else []
    found = sum(result.found for result in results.values())
    survivors = [m for m in mutants if m.number in results and not results[m.number].found]
    missed = Counter(results[m.number].how.partition(",")[0]
                     for m in survivors if m.key not in verdicts)
    text = (f"{len(mutants)} mutants: {found} found, {len(survivors) - missed.total()} harmless, "
            f"{missed.total()} missed")
    if missed:
        text += f" ({', '.join(f'{count} {how}' for how, count in sorted(missed.items()))})"
    if len(results) < len(mutants):
        return f"{text}, {len(mutants) - len(results)} not hunted yet"
    if harmful := found + missed.total():
        text += f"; {100 * found // harmful} % of those not called harmless were found"
    return text


def table(record: Record, command: str) -> str:
    """`command` names the draw."""
    draw, baseline = record.draw(), record.baseline()
    assert draw is not None
    results, verdicts = record.results(), record.verdicts()
    rows = []
    for mutant in draw.mutants:
        result, verdict = results.get(mutant.number), ""
        if result and not result.found:
            reason = verdicts.get(mutant.key)
            verdict = f"harmless, because {_plain(reason)}" if reason else "missed"
        rows.append(f"| {mutant.number} | `{mutant.path}:{mutant.line}` | {mutant.kind} "
                    f"| {_lines_of(mutant, '-')} → {_lines_of(mutant, '+')} "
                    f"| {_plain(result_text(result)) if result else 'not hunted yet'} "
                    f"| {verdict} |\n")
    seeds = f", default run of the seeds 1 to {baseline.seeds}" if baseline else ""
    return f"""# Drawn mutants

`{command}`: {draw.source}{seeds}.

{totals(record)}.

A survivor counts as missed until a reader adds `--harmless K "REASON"` to that command.

| K | place | kind | change | result | verdict |
|---|---|---|---|---|---|
{"".join(rows)}"""
