"""Lists of what a release offers: text files with a line for each thing, and how they compare."""

import pathlib
import re
import sys

# What is offered, and how it is: {"holdfast read --json": "takes no value"}.
Offer = dict[str, str]

HEAD = "# What release {version} offers.  Made by tools/promises/gather.py; never edited.\n"
# A folder beside this file with such a name has the lists of that release.
VERSION = re.compile(r"\d+(\.\d+)+")


def read(path: pathlib.Path) -> Offer:
    lines = path.read_text(encoding="utf-8").splitlines()
    rows = [line.partition(": ") for line in lines if line and not line.startswith("#")]
    return {thing: how for thing, _, how in rows}


def _by_numbers(text: str) -> list[tuple[int, str]]:
    """A key to sort by, with 2 before 10."""
    parts = re.split(r"(\d+)", text)
    return [(int(part), "") if part.isdigit() else (-1, part) for part in parts]


def write(path: pathlib.Path, version: str, note: str, offer: Offer) -> None:
    if unclear := [thing for thing in offer if ": " in thing]:
        raise ValueError(f"{unclear[0]!r} holds ': ', which ends a name in a list: change it")
    lines = [f"# {line}" for line in note.splitlines()] + [""]
    for thing in sorted(offer, key=_by_numbers):
        lines.append(f"{thing}: {offer[thing]}" if offer[thing] else thing)
    path.write_text(HEAD.format(version=version) + "\n".join(lines) + "\n", encoding="utf-8")


def write_new(path: pathlib.Path, note: str, offer: Offer, earlier: list[pathlib.Path]) -> int:
    """Writes the lines that the same list of no `earlier` folder has, and returns their number.

    If there are none, there is no file."""
    known = {line for folder in earlier if (folder / path.name).exists()
             for line in read(folder / path.name).items()}
    if new := {thing: how for thing, how in offer.items() if (thing, how) not in known}:
        write(path, path.parent.name, note, new)
    else:
        path.unlink(missing_ok=True)
    return len(new)


def _forms(how: str) -> set[str]:
    """Of "integer | null", integer: whether null is seen depends on the moment."""
    return set(how.split(" | ")) - {"null"}


def broken(version: str, then: Offer, now: Offer) -> list[str]:
    """What is gone or different, a line each.

    What is new is no matter, unless it must be given where nothing was.  Of what took several forms
    fewer may be seen today."""
    found = []
    for thing, how in then.items():
        if thing not in now:
            found.append(f"{version} offered {thing}{f' ({how})' if how else ''}; it is gone")
        elif how == now[thing] + " and must be given":
            continue  # A flag that has become optional can still be given.
        elif _forms(how) and not _forms(now[thing]) <= _forms(how):
            found.append(f"{thing} changed from {how} to {now[thing]} since {version}")
    for thing in now.keys() - then.keys():
        # A flag of a command, or a field of a message.
        owner = re.split(r" -+\w|, ", thing)[0]
        if owner in then and re.search(r"^required |must be given$", now[thing]):
            found.append(f"{thing} must be given now; {version} did without")
    return found


def releases() -> list[pathlib.Path]:
    """The folders of lists, the oldest release first."""
    folders = pathlib.Path(__file__).resolve().parent.iterdir()
    return sorted((folder for folder in folders if VERSION.fullmatch(folder.name)),
                  key=lambda folder: _by_numbers(folder.name))


def require_kept(now: dict[str, Offer], folders: list[pathlib.Path]) -> None:
    """Compares newly gathered lists with those of the releases; exits if one is broken."""
    found, counts = [], {}
    for release in folders:
        then = {name: read(file) for name in now if (file := release / f"{name}.txt").exists()}
        for name, offer in then.items():
            found += [f"{name}: {problem}" for problem in broken(release.name, offer, now[name])]
        if then:
            counts[release.name] = sum(map(len, then.values()))
    for problem in found:
        print(f"FAILED: {problem}")
    if found:
        sys.exit(f"{len(found)} of {sum(counts.values())} promises are broken: put back what was "
                 "there, beside what is new (docs/reference/compatibility.md)")
    if not counts:
        sys.exit("FAILED: no release has a list of this; make one with gather.py")
    for version, count in counts.items():
        print(f"{count} promises of {version} are kept")
