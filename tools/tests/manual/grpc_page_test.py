#!/usr/bin/env python3
"""docs/program/grpc.md agrees with holdfast.proto, and its code runs: grpc_page_test.py BIN"""

import re
import sys

from page_testing import ROOT, blocks_of, check, commands_of, new_shell

PAGE = (ROOT / "docs/program/grpc.md").read_text()
PROTO = (ROOT / "real/endpoints/grpc/holdfast.proto").read_text()
# Runs after the page's code: the member that `news` follows dies.
FAILOVER = """
import os, sys
# The page has truncated the log beyond its `after`.
after = log.Status(api.StatusRequest(), timeout=10).learned
os.kill(int(sys.argv[1]), 9)
other = LogStub(grpc.secure_channel("127.0.0.1:7302", credentials))
while True:
    try:
        other.Append(keyed(5, b"five"), timeout=10)
        break
    except grpc.RpcError:
        time.sleep(0.1)
print(next(news).entry.decode())
news.close()
"""


def rows_of(heading):
    """The cells of the rows that begin with code, in the table below a heading."""
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [row.split(" | ") for row in re.findall(r"^\| (`.*) \|$", section, re.M)]


def check_tables():
    calls = {row[0].strip("`") for row in rows_of("Calls")}
    check(calls == set(re.findall(r"rpc (\w+)\(", PROTO)), f"the page has all calls: {calls}")
    on_page = {kind: row[1] for row in rows_of("Failures") for kind in re.findall(r"\w+", row[0])}
    table = re.search(r"kind +status +what to do\n(.*?)\n//\n", PROTO, re.S)[1]
    rows = re.findall(r"^//   (\w+(?:,(?: |\n//   )\w+)*) +([A-Z_]+) ", table, re.M)
    in_proto = {kind: status for kinds, status in rows for kind in re.findall(r"\w+", kinds)}
    check(on_page == in_proto, f"the page has the kinds and statuses {in_proto}, not {on_page}")


def check_code(shell):
    shell.must('export PATH="$PWD/build/release/bin:$PATH" HOLDFAST_CONFIG=orders/client')
    blocks = [(language, code) for _, language, code in blocks_of(PAGE)]
    (console,) = (code for language, code in blocks if language == "console")
    for command, shown in commands_of(console):
        shell.must(command, shown)
    for n in (1, 2, 3):
        shell.must(f"holdfast init --config orders/member{n}/orders-{n}.toml")
    for n in (1, 2, 3):
        shell.must(f"holdfastd --config orders/member{n}/orders-{n}.toml 2> {n}.log & pid[{n}]=$!")
    shell.must("holdfast status", "Appends work.\n...")
    shell.must("holdfast upgrade --finish")
    shell.must("protoc -I real/endpoints/grpc --python_out=. --grpc_python_out=. "
               "--plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin holdfast.proto")
    program = "".join(code for language, code in blocks if language == "python")
    shell.save("page.py", program + FAILOVER)
    printed = shell.must("/usr/bin/python3 page.py ${pid[1]}")
    expected = r"(\d+)\n(\d+)\n\d+ one\n\1 two\n\2 three\nfour\ntruncated \1\nfive\n"
    check(re.fullmatch(expected, printed), f"the code prints what it wrote:\n{printed}")
    shell.must("holdfast retention show", "...billing...")


if __name__ == "__main__":
    check_tables()
    with new_shell(sys.argv[1]) as opened:
        check_code(opened)
