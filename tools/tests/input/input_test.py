#!/usr/bin/env python3
"""What `holdfast` reads and prints: input_test.py BIN CASE, with tools/tests on PYTHONPATH"""

import contextlib
import json
import os
import pathlib
import pty
import re
import select
import subprocess
import sys
import tempfile
import time

from cluster_testing import DONE, PATIENCE, REFUSED, USAGE, check, running, votes, wait_until

MIB = 1 << 20


@contextlib.contextmanager
def cluster_in(folder):
    cluster = running(PROGRAMS, folder / "cluster")
    try:
        wait_until(lambda: votes(cluster), "all vote", cluster)
        os.environ["HOLDFAST_CONFIG"] = str(cluster.client_config)
        yield cluster
    finally:
        cluster.kill_all()


def line_of(arguments):
    return [PROGRAMS / "holdfast", *map(str, arguments), "--deadline", f"{PATIENCE}s"]


def run(*arguments, code=DONE, says=None, stdin=b""):
    """Its standard output.  `says`: a pattern for its standard error; "" is silence."""
    line = line_of(arguments)
    done = subprocess.run(line, input=stdin, capture_output=True, timeout=4 * PATIENCE)
    errors = done.stderr.decode()
    is_said = says is None or (re.search(says, errors, re.S) if says else not errors)
    check(done.returncode == code and is_said, f"exit {code} with '{says}'", result=done)
    return done.stdout


def on_terminal(*arguments, typed=b""):
    """The exit code, and what the terminal shows."""
    ours, theirs = pty.openpty()
    line = line_of(arguments)
    with subprocess.Popen(line, stdin=theirs, stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        os.write(ours, typed)
        shown = b""
        # Reading fails once the program has ended.
        with contextlib.suppress(OSError):
            while select.select([ours], [], [], PATIENCE)[0]:
                shown += os.read(ours, 1 << 16)
            process.kill()
    os.close(ours)
    return process.returncode, shown.replace(b"\r\n", b"\n").decode()


def entries(*arguments, **more):
    return [json.loads(line) for line in run("read", "--json", *arguments, **more).splitlines()]


def report():
    return json.loads(run("retention", "show", "--json"))


def numbers(folder):
    with cluster_in(folder):
        run("append", "--in-flight", "064", stdin=b"x\n" * 120)
        for first, last in (("0100", "0109"), ("0x64", "0X6d"), (" 100", "+109")):
            found = [entry["position"] for entry in entries("--from", first, "--to", last)]
            check(found == list(range(100, 110)), f"{first} to {last}: {found}")
        run("retention", "hold", "x", "--from", "0110")
        holds = [(hold["name"], hold["from"]) for hold in report()["holds"]]
        check(holds == [("x", 110)], "a hold is decimal")
        run("read", "--member", "010", code=USAGE, says="no member 10;")
        run("hand-over", "--to", "010", code=USAGE, says="no member 10;")
        check(re.search(r"\b10\b", on_terminal("member", "remove", "010")[1]), "a positional too")
        for wrong in ("", "-1", "-18446744073709551516", "1e2", "0x", "1.5", "9" * 20):
            run("truncate", "--to", wrong, code=USAGE, says=f"--to: '{re.escape(wrong)}'")
        run("truncate", "--to", "0100")
        check(entries()[0]["position"] == 100, "a truncation is decimal")


def since(folder):
    with cluster_in(folder) as cluster:
        for text in ("a", "b", "c"):
            run("append", text)
            time.sleep(0.01)
        _, b, c = entries("--since", "1h", says="")
        run("truncate", "--to", b["position"])
        missing = f"may be missing: the log is truncated below position {b['position']}"
        for command in ("read", "tail"):
            check(not run(command, "--since", "1h", code=REFUSED, says=missing), "a gap is refused")
        check(entries("--since", "1h", "--accept-gap", says="") == [b, c], "the rest is printed")
        check(entries("--since", c["time"], says="") == [c], "an older entry is there")
        check(entries("--since", "2999-01-01", says="in the future") == [], "nothing is as late")

        start = int(time.time()) + 3
        with open(folder / "out", "wb") as out, open(folder / "rest", "wb") as rest:
            tails = [
                subprocess.Popen(line_of(["tail", "--json", "--since", f"@{start}"]), stdout=out),
                subprocess.Popen(line_of(["tail", "--since", "1h", "--accept-gap"]), stdout=rest),
            ]
        try:
            while time.time() < start + 0.5:
                run("append", "meanwhile")
                time.sleep(0.2)
            run("append", "last")
            wait_until(lambda: '"last"}\n' in (folder / "out").read_text(), "tail goes on", cluster)
            wait_until(lambda: "\tb\n" in (folder / "rest").read_text(), "the rest", cluster)
        finally:
            for tail in tails:
                tail.kill()
                tail.wait()
        printed = [json.loads(line) for line in (folder / "out").read_text().splitlines()]
        check(printed == entries("--since", f"@{start}"), f"tail waits for the time: {printed}")


def retention(folder):
    with cluster_in(folder) as cluster:
        said = run("retention", "set", "--age", "60m", "--size", "1.5 GiB", says="")
        check(b"for 1 hour, and at most 1.5 GiB" in said, f"the limits in words: {said}")
        check(b"6 minutes" in run("retention", "set", "--age", "6m", "--dry-run"), "m is minutes")
        run("retention", "set", "--age", "", "--size", "10GB", code=USAGE, says="--age: .*empty")
        run("retention", "set", "--size", "10GB")
        check((report()["age_ms"], report()["size_bytes"]) == (3_600_000, 10**10), f"{report()}")

        run("retention", "hold", "billing", "--from", report()["begin"])
        run("retention", "release", "biling", says="no hold named 'biling'")
        run("retention", "release", "billing", says="")
        run("retention", "release", "billing", says="released before")

        def fill():
            run("retention", "set", "--size", "none", says="")
            run("append", stdin=(b"x" * (MIB // 2) + b"\n") * 8)
            return report()["begin"]

        begin = fill()
        shrink = ("retention", "set", "--size", "1MiB")
        run(*shrink, code=USAGE, says="removes most of the log.*add --yes")
        for typed in (b"\n", b"n\n", b"\x04"):
            code, shown = on_terminal(*shrink, typed=typed)
            check(code == USAGE and "most of the log" in shown, f"it asks: {shown}")
            check((report()["begin"], report()["size_bytes"]) == (begin, None), "nothing changes")
        code, shown = on_terminal("retention", "set", "--size", "3MiB")
        check(code == DONE and "Go on?" not in shown, f"a small part goes unasked: {shown}")
        for confirmed in (
            lambda: on_terminal(*shrink, typed=b"y\n")[0] == DONE,
            lambda: on_terminal(*shrink, "--yes")[0] == DONE,
            lambda: run(*shrink, "--yes", says=""),
        ):
            fill()
            check(confirmed(), "the limit is set")
            wait_until(lambda: report()["bytes"] <= MIB, "the log shrinks", cluster)


def last_member(folder):
    def members():
        return [row["member"] for row in json.loads(run("member", "list", "--json"))["members"]]

    with cluster_in(folder):
        for typed in (b"\n", b"\x04"):
            code, shown = on_terminal("member", "remove", 2, 3, 3, typed=typed)
            check(code == USAGE and "only member 1 would be left" in shown, f"it asks: {shown}")
            check(members() == [1, 2, 3], "nothing changes")
        run("member", "remove", 2, 3, code=USAGE, says="only member 1 would be left.*add --yes")
        check(members() == [1, 2, 3], "a script is refused")
        code, shown = on_terminal("member", "remove", 3, "--two")
        check(code == DONE and "Go on?" not in shown, f"--two is enough for two: {shown}")
        code, shown = on_terminal("member", "remove", 2, typed=b"y\n")
        check(code == DONE and "Go on?" in shown and members() == [1], f"confirmed: {shown}")
    (folder / "second").mkdir()
    with cluster_in(folder / "second"):
        code, shown = on_terminal("member", "remove", 2, 3, "--yes")
        check(code == DONE and "Go on?" not in shown and members() == [1], f"--yes: {shown}")


def lines(folder):
    text = "one\r\ntwo\r\n"
    with cluster_in(folder):
        for content, warning in (
            (b"one\nt\rwo\n", None),
            (text.encode(), "line 1 ends with a carriage return"),
            (b"one\ntwo\r\nthree\r", "line 2 ends with a carriage return"),
            ("one\ntwo".encode("utf-8-sig"), "byte order mark"),
        ):
            (folder / "lines").write_bytes(content)
            once = rf"\A[^\n]*{warning}[^\n]*\n\Z" if warning else ""
            for way in (("--lines", folder / "lines"), ("--in-flight", 4)):
                positions = run("append", *way, stdin=content, says=once).split()
                stored = b"".join(run("read", "--raw", "--from", int(p), "--to", int(p))
                                  for p in positions)
                wanted = zip(positions, content.removesuffix(b"\n").split(b"\n"), strict=True)
                check(stored == b"".join(b"%s\t%s\n" % each for each in wanted), f"{stored}")
        before = entries()
        for content in (text.encode("utf-16"), text.encode("utf-16-le"), text.encode("utf-16-be")):
            for way in (("--in-flight", 1), ("--in-flight", 4)):
                run("append", *way, stdin=content, code=USAGE, says="looks like UTF-16")
        check(entries() == before, "UTF-16 is not cut into entries")


def limits(folder):
    big = folder / "big"
    with open(big, "wb") as file:
        file.write(b"first\n")
        file.truncate(2048 * MIB)
    with cluster_in(folder):
        for file in (big, "/dev/zero"):
            run("status", "--config", file, code=USAGE, says="limit of 1 MiB")
            run("append", "--file", file, code=REFUSED, says="larger than 64 MiB")
        for way in (("--in-flight", 1), ("--in-flight", 4)):
            run("append", "--lines", "/dev/zero", *way, code=REFUSED, says="line 1 is longer")
            said = run("append", "--lines", big, *way, code=REFUSED, says="line 2 is longer")
            check(len(said.split()) == 1, "the line before it has a position")
            run("append", *way, stdin=b"x" * (64 * MIB + 1), code=REFUSED, says="standard input")
            run("append", "--lines", folder, *way, code=USAGE, says="Is a directory")
            run("append", "--lines", folder / "none", *way, code=USAGE, says="No such file")
        check([entry["text"] for entry in entries()] == ["first"] * 2, "nothing else is written")
        run("bench", "--size", "900MiB", code=USAGE, says="at most 64 MiB")
        run("bench", "--size", "1MiB", "--outstanding", 100_000, code=USAGE, says="4 GiB")
        run("bench", "--time", "100ms", code=USAGE, says="the log has entries.*add --yes")
        run("member", "add", *range(300), code=USAGE, says="at most 255 members")


def terminal(folder):
    entry = "ok\n99\tforged\033[2J\x9b\x7f é".encode()
    # Longer than the buffer of the standard output.
    wide = "日" * 50_000
    with cluster_in(folder) as cluster:
        (folder / "entry").write_bytes(entry)
        at = int(run("append", "--file", folder / "entry"))
        check(run("read", "--raw") == b"%d\t%s\n" % (at, entry), "--raw gives the bytes")
        shown = on_terminal("read")[1]
        check(run("read").decode() == shown, "a pipe gets the same escapes")
        check(shown == f"{at}\t" + r"ok\n99\tforged\x1b[2J\xc2\x9b\x7f é" + "\n", repr(shown))
        shown = on_terminal("read", "--json")[1]
        check(shown[:-1].isprintable() and json.loads(shown) == entries()[0], repr(shown))
        at = int(run("append", stdin=wide.encode()))
        check(on_terminal("read", "--from", at)[1] == f"{at}\t{wide}\n", "characters stay whole")

        for file in (cluster.client_config, cluster.config(1)):
            named = re.sub('name = ".*"', r'name = "a\\u001b[2J\\nb\\u009b"', file.read_text())
            (folder / file.name).write_text(named)
        name = r"a\x1b[2J\nb\xc2\x9b"
        status = ("status", "--config", folder / "client.toml")
        check(name in run(*status).decode(), "the name is text in a pipe")
        os.environ.pop("NO_COLOR", None)
        shown = on_terminal(*status)[1]
        check(name in shown and "\033[1;3" in shown, f"and among the colours: {shown!r}")
        for arguments in (
            ("read", "--since", "\033[2J"),
            ("read", "--from", "\033[2J"),
            ("read", "--config", "\033[2J"),
            ("read", "--\033[2J"),
            ("listeners", "--at", "\033[2J"),
        ):
            shown = on_terminal(*arguments)[1]
            check(r"\x1b[2J" in shown and "\033" not in shown, f"{arguments}: {shown!r}")
        shown = on_terminal("listeners", "--json", "--at", os.fsdecode(b"\xff"))[1]
        check(json.loads(shown)["machines"], "bytes that are no UTF-8 give JSON")
        cluster.kill_all()
        made = cluster.call("init", config=folder / "member1.toml")
        check(name in made.stdout, "init names the cluster as text", result=made)


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv[1]).resolve()
    CASES = (numbers, since, retention, last_member, lines, limits, terminal)
    with tempfile.TemporaryDirectory() as scratch:
        {case.__name__: case for case in CASES}[sys.argv[2]](pathlib.Path(scratch))
    print("passed")
