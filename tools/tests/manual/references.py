#!/usr/bin/env python3
"""Compares the printed parts of docs/reference with the programs: references.py BIN [--write]

A part stands between the lines `<!-- printed: NAME -->` and `<!-- end -->`.  With --write, the
parts that differ are written again.
"""

import argparse
import contextlib
import difflib
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap
import time
import urllib.request
from collections.abc import Callable, Iterable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tools/tests"))

import ports  # noqa: E402

TIMEOUT = 60  # seconds: for a busy machine
# What is set as code: flags, dates and paths.
CODE = re.compile(r'(?<![\w-])--[a-z][a-z-]*|"20\d\d-[^"]*"|20\d\d-[\w:-]+|\bdocs/\S+\.md')
# Labels that every metric has, and the bound of a histogram's bucket.
COMMON_LABELS = {"cluster", "member", "le"}


def output_of(*command: object) -> str:
    return subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, text=True,
                          check=True, timeout=TIMEOUT).stdout


def markdown(text: str) -> str:
    """Plain text as Markdown.  What is in backticks stays as it is."""
    parts = text.split("`")
    parts[::2] = [CODE.sub(r"`\g<0>`", re.sub(r"[*<\\]", r"\\\g<0>", part)) for part in parts[::2]]
    return "`".join(parts)


def paragraph(text: str) -> str:
    return textwrap.fill(markdown(" ".join(text.split())), 100, break_long_words=False,
                         break_on_hyphens=False)


def table(head: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |"
             for row in [head, *rows]]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def tunables(programs: pathlib.Path) -> str:
    settings = output_of(programs / "holdfastd", "--settings")
    found = re.findall(r"^# (.*) \((.*)\)\n(\w+) = (.*)$", settings, re.M)
    if len(found) != len(re.findall(r"^\w+ = ", settings, re.M)):
        sys.exit("holdfastd --settings: each key needs one line of comment that ends in its range")
    return table(["key", "default", "range", "meaning"],
                 ([f"`{key}`", f"`{default}`", limits, markdown(meaning)]
                  for meaning, limits, key, default in found))


def without_roff(text: str) -> str:
    return re.sub(r"\\f[BIR]|\\&", "", text).replace(r"\-", "-").replace(r"\e", "\\").strip()


def options_of(section: str) -> Iterator[tuple[str, str]]:
    """Names and descriptions, from a section of a manual page."""
    for name, text in re.findall(r"^\.TP\n(.*)\n((?:[^.\n].*\n)*)", section, re.M):
        # The type of a value may be followed by its range.
        name = re.sub(r":\w+ in (\[.*\])", r" \1", without_roff(name))
        if name not in ("-h, --help", "--version"):
            yield name, " ".join(without_roff(text).split())


def options_table(options: Iterable[tuple[str, str]]) -> str:
    return table(["argument", "meaning"], ([f"`{name}`", markdown(text)] for name, text in options))


def sections_of(program: pathlib.Path, level: str) -> dict[str, str]:
    """The sections (SH) or subsections (SS) of the manual page, by title."""
    page = output_of(program, "--print-manual")
    return dict(re.findall(rf"^\.{level} ([^\n]*)\n(.*?)(?=^\.S[HS] |\Z)", page, re.S | re.M))


def without_exit_codes(notes: str) -> str:
    """The notes of a command end with its exit codes, which have a page of their own."""
    return notes.partition("Exit codes:")[0].strip()


def holdfast(programs: pathlib.Path) -> str:
    commands = sections_of(programs / "holdfast", "SS")
    common = [option for option in options_of(commands["append"])
              if option[0].startswith(("--config", "--deadline"))]
    parts = ["Every command that calls a cluster takes these flags:", options_table(common)]
    # Commands share their notes with the program, or with the command before them.
    of_program = without_roff(sections_of(programs / "holdfast", "SH")["NOTES"])
    earlier_notes = earlier_title = ""
    earlier_options: list[tuple[str, str]] = []
    for name, section in commands.items():
        title = f"holdfast {without_roff(name)}"
        parts += [f"### {title}", paragraph(without_roff(section.partition("\n")[0]))]
        options = [option for option in options_of(section) if option not in common]
        notes = without_roff(section.partition("\n.PP\n")[2])
        notes = "" if notes == of_program else without_exit_codes(notes)
        if notes and (options, notes) == (earlier_options, earlier_notes):
            parts.append(f"The arguments and notes of `{earlier_title}` apply.")
            continue
        if options:
            parts.append(options_table(options))
        if notes and notes == earlier_notes:
            parts.append(f"The notes on `{earlier_title}` apply.")
        elif notes:
            parts.append(paragraph(notes))
            earlier_options, earlier_notes, earlier_title = options, notes, title
    return "\n\n".join(parts)


def holdfastd(programs: pathlib.Path) -> str:
    sections = sections_of(programs / "holdfastd", "SH")
    return "\n\n".join([paragraph(without_roff(sections["DESCRIPTION"])),
                        options_table(options_of(sections["OPTIONS"])),
                        paragraph(without_exit_codes(without_roff(sections["NOTES"])))])


def wait_until(condition: Callable[[], bool], what: str) -> None:
    end = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"FAILED: {what} within {TIMEOUT} s")
        time.sleep(0.1)


@contextlib.contextmanager
def cluster(programs: pathlib.Path, folder: pathlib.Path,
            daemon: pathlib.Path) -> Iterator[list[int]]:
    """Runs three members with TLS, and yields their HTTP ports."""
    first = ports.free_block([100 * kind + member for kind in range(3) for member in range(3)])
    output_of(programs / "holdfast", "new-cluster", "--tls", "--port", first, "--data", folder,
              "--output", folder / "files", *3 * ["127.0.0.1"])
    configs = sorted(folder.glob("files/member*/*.toml"))
    for config in configs:
        output_of(programs / "holdfast", "init", "--config", config)
    with contextlib.ExitStack() as running:
        for config in configs:
            member = running.enter_context(subprocess.Popen(
                [daemon, "--config", config], stderr=subprocess.DEVNULL))
            running.callback(member.kill)
        yield [first + 200 + member for member in range(3)]


def scrape(port: int) -> str:
    """Empty if the member does not answer."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        return str(opener.open(f"http://127.0.0.1:{port}/metrics", timeout=TIMEOUT).read().decode())
    except OSError:
        return ""


def scrape_service(programs: pathlib.Path) -> str:
    ledger = programs.parent / "test/test_ledger"
    with tempfile.TemporaryDirectory(prefix="holdfast-references-") as name, \
            cluster(programs, pathlib.Path(name), ledger) as http_ports:
        wait_until(lambda: "holdfast_service_" in scrape(http_ports[0]), "a service has metrics")
        return scrape(http_ports[0])


def scrape_everything(programs: pathlib.Path) -> str:
    """The metrics of a cluster with TLS, a limit and a hold: some exist only then."""
    with tempfile.TemporaryDirectory(prefix="holdfast-references-") as name, \
            cluster(programs, pathlib.Path(name), programs / "holdfastd") as http_ports:
        def succeeds(command: str) -> Callable[[], bool]:
            config = f"{name}/files/client/holdfast-client.toml"
            line = [str(programs / "holdfast"), *command.split(), "--config", config]
            return lambda: subprocess.run(line, capture_output=True).returncode == 0

        scraped = ""

        def has_all() -> bool:
            nonlocal scraped
            scraped = "".join(map(scrape, http_ports))
            return "\nholdfast_log_bytes{" in scraped and "\nholdfast_hold_position{" in scraped

        for command in ("upgrade --finish", "append entry", "retention hold reader --from 1",
                        "retention set --size 1GiB"):
            wait_until(succeeds(command), f"holdfast {command} succeeds")
        wait_until(has_all, "the coordinator reports the size of the log")
        return scraped


def metrics(programs: pathlib.Path) -> str:
    scraped = scrape_everything(programs) + scrape_service(programs)
    families = set(re.findall(r"^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)$", scraped, re.M))
    in_source = re.findall(r'"(holdfast_\w+)"', (ROOT / "real/daemon/metrics.cc").read_text())
    if missing := set(in_source) - {name for name, _, _ in families}:
        sys.exit(f"no member reported {sorted(missing)}; extend scrape_everything()")
    rows = []
    for name, meaning, kind in sorted(families):
        series = "".join(re.findall(rf"^{name}(?:_bucket)?{{.*}}", scraped, re.M))
        labels = sorted(set(re.findall(r'(\w+)="[^"]*"', series)) - COMMON_LABELS)
        rows.append([f"`{name}`", kind, ", ".join(f"`{x}`" for x in labels), markdown(meaning)])
    return table(["metric", "type", "labels", "meaning"], rows)


PARTS = [("configuration.md", tunables), ("commands.md", holdfast), ("commands.md", holdfastd),
         ("metrics.md", metrics)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of holdfast and holdfastd")
    parser.add_argument("--write", action="store_true", help="write the pages again")
    arguments = parser.parse_args()
    outdated = False
    for name, print_part in PARTS:
        page = ROOT / "docs/reference" / name
        begin, end = f"<!-- printed: {print_part.__name__} -->\n", "<!-- end -->\n"
        before, _, rest = page.read_text().partition(begin)
        old, has_end, after = rest.partition(end)
        if not has_end:
            sys.exit(f"{page} needs the lines {begin.strip()} and {end.strip()}")
        new = f"\n{print_part(arguments.programs.resolve())}\n\n"
        if new != old and arguments.write:
            page.write_text(before + begin + new + end + after)
            print(f"wrote the part {print_part.__name__} of {page}")
        elif new != old:
            outdated = True
            sys.stdout.writelines(difflib.unified_diff(
                old.splitlines(True), new.splitlines(True), str(page), "the programs", n=0))
    if outdated:
        sys.exit("FAILED: the pages differ from the programs.  To write them again:\n"
                 f"  python3 {__file__} {arguments.programs} --write")


if __name__ == "__main__":
    main()
