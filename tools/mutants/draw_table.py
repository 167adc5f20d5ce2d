"""The results of a draw, as lines for the terminal and as a Markdown table."""

import re
from collections import Counter

from draw_record import HARMS, Mutant, Record, Result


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
    found = [result for result in results.values() if result.found]
    by_tests = sum(result.how.startswith("test ") for result in found)
    survivors = Counter(HARMS[verdicts[m.key][0]] if m.key in verdicts else "not sorted yet"
                        for m in mutants if m.number in results and not results[m.number].found)
    text = (f"{len(mutants)} mutants: {by_tests} found by tests, {len(found) - by_tests} more by "
            f"seeds, {survivors.total()} survived")
    if survivors:
        text += f" ({', '.join(f'{what}: {count}' for what, count in sorted(survivors.items()))})"
    if len(results) < len(mutants):
        text += f", {len(mutants) - len(results)} not hunted yet"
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
            harm, reason = verdicts.get(mutant.key, ["", ""])
            verdict = f"{HARMS[harm]}, because {_plain(reason)}" if harm else "not sorted yet"
        rows.append(f"| {mutant.number} | `{mutant.path}:{mutant.line}` | {mutant.kind} "
                    f"| {_lines_of(mutant, '-')} → {_lines_of(mutant, '+')} "
                    f"| {_plain(result_text(result)) if result else 'not hunted yet'} "
                    f"| {verdict} |\n")
    seeds = f", default run of the seeds 1 to {baseline.seeds}" if baseline else ""
    return f"""# Drawn mutants

`{command}`: {draw.source}{seeds}.

{totals(record)}.

A reader sorts a survivor by adding `--harmless K "REASON"` or `--harmful K HARM "REASON"` to it.

| K | place | kind | change | result | verdict |
|---|---|---|---|---|---|
{"".join(rows)}"""
