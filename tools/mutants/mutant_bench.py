"""Where mutants are planted: a copy of the sources that is built again for each of them."""

import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools" / "lint"))

import mutant_files  # noqa: E402
from replacements import Refused  # noqa: E402
from source_copy import Failed, SourceCopy  # noqa: E402
from tree import Tree  # noqa: E402

WORK = ROOT / "build" / "mutants"


def source_hash(program, *flags):
    """Of the sources as they are now; `program` is a build of tools/source_hash."""
    return subprocess.check_output([program, ROOT, *flags], text=True).strip()


class Bench(SourceCopy):
    CMAKE_OPTIONS = ("-DHOLDFAST_MUTANTS=ON",)

    def __init__(self):
        super().__init__(ROOT, [path for path in Tree(ROOT).files if not path.startswith(mutant_files.FOLDER)], WORK)

    def digest(self, *flags):
        return source_hash(self.build(None, "bin/source_hash"), *flags)

    def plant(self, mutant):
        """The program that is to find it."""
        return self.build(lambda tree: mutant_files.apply(tree, mutant), *self.target_of(mutant))

    def plant_for_checker(self, mutant):
        """holdfast-sim, also if another program finds it in simulations."""
        return self.build(lambda tree: mutant_files.apply(tree, mutant))

    def without(self, mutant):
        """The same program without the bug."""
        return self.build(None, *self.target_of(mutant))

    @staticmethod
    def target_of(mutant):
        if mutant.is_incompatibility:
            return ("bin/holdfast-upgrades",)
        return (f"test/{mutant.test[0]}",) if mutant.test else ()


def run(program, main):
    """Runs it as the whole of a program; errors are told as those of `program`."""
    try:
        sys.exit(main())
    except (Failed, Refused) as problem:
        print(f"{program}: {problem}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        print("interrupted; --resume goes on", file=sys.stderr)
        sys.exit(130)


def choose(names):
    """The mutants of these names, or all."""
    every = mutant_files.load(Tree(ROOT))
    known = {m.name: m for m in every}
    if unknown := [n for n in names if n not in known]:
        raise Failed(f"there is no mutant {', '.join(unknown)}; ./dev mutants --list shows them")
    return [known[n] for n in sorted(set(names))] if names else every


def mutants_in(folder):
    """The mutants of a folder outside the tree; their headers are not checked."""
    files = sorted(folder.glob(f"*{mutant_files.SUFFIX}"))
    if not files:
        raise Failed(f"{folder} has no file NAME{mutant_files.SUFFIX}")
    return [mutant_files.parse(str(file), file.read_text(encoding="utf-8")) for file in files]
