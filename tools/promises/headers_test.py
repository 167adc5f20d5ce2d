#!/usr/bin/env python3
"""The installed headers compile by all their paths, and keep the structured bindings of 0.3.0:
headers_test.py INCLUDE-FOLDER COMPILER"""

import pathlib
import subprocess
import sys

GROWN = pathlib.Path(__file__).resolve().parents[2] / "real/api/grown_structs.txt"

# These need a generated header, which 0.3.0 did not install either.
UNUSABLE = ("recorded_calls.h",)

USE = """
void use({struct}& whole) {{
  {{ auto& [{names}] = whole; {same_types} }}
  {{ const auto& [{names}] = whole; }}
  {{ auto [{names}] = std::move(whole); {same_types} }}
}}
"""

# A binding refers to its field, and the name "get" stays free for programs.
BEHAVIOUR = """
using namespace holdfast;
using namespace holdfast::testing;
constexpr int get = 7;
static_assert([] {
  FetchRequest request;
  auto& [first, second, third] = request;
  third = get;
  return request.bytes_max == get;
}());
"""


def use_of(line):
    _, struct, fields = line.split(": ")
    same_types = "".join(
        f"static_assert(std::is_same_v<decltype({name}), decltype(whole.{name})>);"
        for name in fields.split())
    return USE.format(struct=struct, names=fields.replace(" ", ", "), same_types=same_types)


if __name__ == "__main__":
    folder, compiler = sys.argv[1:]
    includes = [f'#include "{path}"\n' for path in sorted(pathlib.Path(folder).rglob("*.h"))
                if path.name not in UNUSABLE]
    uses = [use_of(line) for line in GROWN.read_text().splitlines() if not line.startswith("#")]
    command = [compiler, "-std=c++20", "-fsyntax-only", "-x", "c++", "-"]
    source = "".join(includes + uses) + BEHAVIOUR
    sys.exit(subprocess.run(command, input=source, text=True).returncode)
