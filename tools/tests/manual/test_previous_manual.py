"""What the previous release's manual names is still there, unless CHANGELOG.md has its step.

Other tests compare today's manual with today's programs.
"""

import re
import subprocess

import pytest

import releases
from releases import ROOT

# The job reports a missing commit, which is no fault of a change.
pytestmark = [] if releases.has_previous() else [pytest.mark.night("installed")]

SCHEMA = "real/endpoints/grpc/holdfast.proto"
PYTHON = "docs/program/python.md"
API = "docs/reference/compatibility.md"
# The first column of their tables has names.
TABLES = [f"docs/reference/{page}.md"
          for page in ("commands", "configuration", "holdfast-sim", "log-events", "metrics")]
# The changelog tells users to remove these calls.
REMOVED_CALLS = re.compile(r"\.mutate_commands\(\)")
FOR_USERS = ["docs/operate", "docs/program", "docs/reference", "docs/start", "docs/test"]


def words(text):
    return set(re.findall(r"--[a-z][\w-]*|[A-Za-z_][\w-]*", text))


def code_words(markdown):
    prose = re.sub(r"^```.*?^```", "", markdown, flags=re.S | re.M)
    return words(" ".join(re.findall(r"`([^`]*)`", prose)))


def table_names(page):
    """A flag belongs to the command under whose heading it stands."""
    names, command = set(), ()
    for line in page.splitlines():
        if line.startswith("#"):
            command = tuple(line.split()[2:]) if line.startswith("### holdfast ") else ()
            names.add(command)
        elif line.startswith("| `"):
            first = re.sub(r" [A-Z][^`]*`", "`", line.split(" | ")[0])
            names |= {(*command, word) for word in code_words(first) if not word.isupper()}
    return names - {()}


def json_names(pages):
    paragraphs = (part for page in pages for part in re.split(r"\n\n|\n\* |\n(?=\|)", page))
    return {(name,) for paragraph in paragraphs if re.search(r"--json|\.json", paragraph)
            for name in re.findall(r"`([a-z_]+)`", paragraph)}


def schema_names(schema):
    names, outer = set(), []
    for statement, end in re.findall(r"([^;{}]*)([;{}])", re.sub(r"//.*", "", schema)):
        if end == "{":
            outer.append(statement.split()[-1])
        elif end == "}":
            outer.pop()
        elif found := re.search(r"rpc (\w+)|(\w+) = \d", statement):
            names.add((outer[0], found[1] or found[2]))
    return names


def gone_names(old, new):
    """`old` and `new` are texts by their paths.  A name is a tuple of words."""
    gone = schema_names(old[SCHEMA]) - schema_names(new[SCHEMA])
    for page in TABLES:
        gone |= {name for name in table_names(old[page]) - table_names(new[page])
                 if len(name) > 1 or name[0] not in code_words(new[page])}
    gone |= {(word,) for word in code_words(old[PYTHON]) - words(new[PYTHON])}
    today = set().union(*map(code_words, new.values()))
    return gone | {name for name in json_names(old.values()) if name[0] not in today}


def without_step(names, changelog):
    """A step is an item of the newest section that has all words of the name in backquotes."""
    newest = re.split(r"^## ", changelog, flags=re.M)[1]
    steps = [code_words(item) for item in re.split(r"^(?:[*-]|\d+\.) ", newest, flags=re.M)]
    return sorted(" ".join(name) for name in names if not any(set(name) <= step for step in steps))


@pytest.fixture(scope="module")
def old():
    texts = releases.previous_files(SCHEMA, *FOR_USERS)
    # That page is about one upgrade.
    del texts["docs/operate/upgrading.md"]
    return texts


def test_a_name_that_is_gone_has_a_step(old):
    paths = [ROOT / SCHEMA, *(path for top in FOR_USERS for path in (ROOT / top).rglob("*.md"))]
    new = {str(path.relative_to(ROOT)): path.read_text() for path in paths}
    missing = without_step(gone_names(old, new), (ROOT / "CHANGELOG.md").read_text())
    assert not missing, (f"the manual of {releases.PREVIOUS_VERSION} has these names; restore "
                         f"them, or name each in backquotes in CHANGELOG.md: {missing}")


@pytest.mark.parametrize("path, before, name", [
    ("docs/reference/commands.md", "| `--in-flight", "append --in-flight"),
    ("docs/reference/configuration.md", "data_directory", "data_directory"),
    ("docs/reference/log-events.md", "disk_stalled", "disk_stalled"),
    ("docs/operate/monitor.md", "next_step", "next_step"),
    (PYTHON, "follow_members", "follow_members"),
    (SCHEMA, "uint64 sequence = 2;", "Key sequence")])
def test_a_removal_is_noticed(old, path, before, name):
    gone = gone_names(old, old | {path: old[path].replace(before, "")})
    assert name in without_step(gone, f"## 2\n\n* A step.\n\n## 1\n\n* `{name}`")
    assert name not in without_step(gone, f"## 2\n\n* A step.\n* Remove `{name}`.")


@pytest.mark.night("installed")
def test_the_cpp_examples_and_names_compile(old, programs, tmp_path):
    """The examples that the pages quote, the whole programs on the pages, and the API's table."""
    sources = releases.previous_files("tools/examples")
    pages = old | releases.previous_files("README.md")
    blocks = [block for page in pages.values()
              for block in re.findall(r"^```cpp\n(#include <.*?)^```", page, re.S | re.M)]
    sources |= {f"page{number}.cc": block for number, block in enumerate(blocks)
                if "int main(" in block and "/testing/" not in block}
    changelog = (ROOT / "CHANGELOG.md").read_text()
    for header, listed in re.findall(r"^\| `<holdfast/(\S+)>` \| (.*) \|$", old[API], re.M):
        space = "holdfast::testing" if header.startswith("testing/") else "holdfast"
        kept = without_step({(name,) for name in code_words(listed)}, changelog)
        sources[f"names/{header}.cc"] = f"#include <holdfast/{header}>\n" + "".join(
            f"using {space}::{name};\n" for name in kept)
    for path, text in sources.items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(REMOVED_CALLS.sub("", text))
    # Only the long tests install RocksDB.
    units = [path for path in sources if path.endswith(".cc") and "rocksdb" not in path]
    done = subprocess.run(["g++", "-std=c++20", "-fsyntax-only", "-isystem",
                           programs.parent / "api/include", *units],
                          cwd=tmp_path, text=True, capture_output=True)
    assert done.returncode == 0, done.stderr[-8000:]
