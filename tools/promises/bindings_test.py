#!/usr/bin/env python3
"""Structured bindings for release 0.3.0 still compile: bindings_test.py INCLUDE-FOLDER COMPILER"""

import pathlib
import subprocess
import sys

GROWN = pathlib.Path(__file__).resolve().parents[2] / "real/api/grown_structs.txt"

USE = """
#include <holdfast/detail/{header}>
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
    header, struct, fields = line.split(": ")
    same_types = "".join(
        f"static_assert(std::is_same_v<decltype({name}), decltype(whole.{name})>);"
        for name in fields.split())
    return USE.format(header=header, struct=struct, names=fields.replace(" ", ", "),
                      same_types=same_types)


if __name__ == "__main__":
    folder, compiler = sys.argv[1:]
    uses = [use_of(line) for line in GROWN.read_text().splitlines() if not line.startswith("#")]
    command = [compiler, "-std=c++20", "-fsyntax-only", "-I", folder, "-x", "c++", "-"]
    sys.exit(subprocess.run(command, input="".join(uses) + BEHAVIOUR, text=True).returncode)
