#!/usr/bin/env python3
"""What an operator types from day to day: daily_test.py BIN CASE, with tools/tests on PYTHONPATH"""

import json
import os
import pathlib
import re
import select
import shlex
import subprocess
import sys
import tempfile
import urllib.request

from cluster_testing import (
    ALL,
    DAMAGED,
    DONE,
    FOREIGN,
    NO_ANSWER,
    PATIENCE,
    REFUSED,
    UNKNOWN,
    USAGE,
    Log,
    await_members,
    check,
    running,
    wait_until,
)
from page_testing import end_members
from ports import free_block

PROBLEM = 13
# new-cluster puts the ports for members, clients and HTTP at these distances from --port.
PORT_KINDS = [0, 100, 200]


def holdfast(*arguments, code=DONE, config=None, stdin=b""):
    """`config`: what HOLDFAST_CONFIG says.  `code` None: any."""
    done = subprocess.run(
        [PROGRAMS / "holdfast", *map(str, arguments)],
        input=stdin,
        capture_output=True,
        timeout=4 * PATIENCE,
        env={**os.environ, "HOLDFAST_CONFIG": str(config or "/nonexistent")},
    )
    done.bytes, done.stdout, done.stderr = (
        done.stdout,
        done.stdout.decode(errors="replace"),
        done.stderr.decode(),
    )
    check(code in (None, done.returncode), f"{arguments} exits with {code}", result=done)
    return done


def findings(config, code=None):
    """Those that are not fine, by topic."""
    found = json.loads(
        holdfast("doctor", "--json", "--deadline", "20s", config=config, code=code).stdout
    )["findings"]
    check(
        all(bool(each["next_step"]) == (each["level"] != "ok") for each in found),
        f"each says what to do: {found}",
    )
    return {each["topic"]: each["text"] for each in found if each["level"] != "ok"}


def shown_at(address):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://{address}/cluster.json"
        ) as answer:
            return json.load(answer)["answer"]
    except OSError:
        return None


def first_cluster(folder):
    """From nothing to three members with TLS; what `status` and `doctor` say while they fail."""
    hosts = [f"127.{os.getpid() % 250 + 1}.{os.getpid() // 250 % 250}.{member}" for member in ALL]
    files = folder / "orders"
    holdfast(
        "new-cluster",
        "--name",
        "orders",
        "--tls",
        "--data",
        folder,
        "--port",
        free_block(PORT_KINDS),
        "--output",
        files,
        *hosts,
    )
    check(
        {key.stat().st_mode & 0o777 for key in files.rglob("*.key")} == {0o600}, "keys are private"
    )
    own = {member: files / f"member{member}" / "orders.toml" for member in ALL}
    for config in own.values():
        holdfast("init", "--config", config)
    members = {
        member: subprocess.Popen(
            [PROGRAMS / "holdfastd", "--config", config], stderr=subprocess.DEVNULL
        )
        for member, config in own.items()
    }
    here = own[1].parent

    def says(answer, code):
        def does():
            shown = holdfast("status", "--deadline", "5s", config=here, code=None)
            check(
                max(map(len, shown.stdout.splitlines())) <= 80,
                "status fits into 80 columns",
                result=shown,
            )
            return (shown.stdout.partition("\n")[0], shown.returncode) == (answer, code)

        wait_until(does, f"status says '{answer}'", None)

    try:
        says("Appends work.", DONE)
        holdfast("append", "--deadline", f"{PATIENCE}s", "hello", config=files / "client")
        page = re.search(r'http_address = "(.*)"', own[1].read_text())[1]
        wait_until(
            lambda: shown_at(page) == "Appends work.", "a member asks the others, over TLS", None
        )
        for config in (here, files / "client"):
            wait_until(
                lambda: set(findings(config)) <= {"clock", "disk", "limits", "room"},
                "doctor finds nothing",
                None,
            )
        patient = ("--deadline", "20s")
        compared = " ".join(holdfast("doctor", *patient, config=here, code=None).stdout.split())
        for words in ("like this program", "that answer agree", "that answer are valid until"):
            check(words in compared, f"doctor compares the members: '{words}' in {compared}")
        shown = holdfast("status", *patient, config=here)
        check(shown.stdout.count(" d left") == 3, "status has the certificates", result=shown)
        (here / "orders.key").chmod(0o644)
        check("orders.key" in findings(here)["permissions"], "a key that all can read")
        members[3].kill()
        says("Appends work; one more failure stops them.", DONE)
        check(findings(here, PROBLEM)["members"].startswith("member 3"), "doctor names the member")
        members[2].kill()
        says("Appends do not work: 1 of 3 members votes, and 2 are needed.", NO_ANSWER)
        (here / "orders.pem").write_text("no certificate")
        check(
            "orders.pem" in findings(own[1], PROBLEM)["certificate"],
            "a broken certificate is a finding",
        )
    finally:
        for process in members.values():
            process.kill()
            process.wait()


def refusals(folder):
    """Nothing is written, and the message says why."""
    for arguments, words in (
        (("db1:7001",), "--port"),
        (('a"b',), "is not a host"),
        (("0.0.0.0",), "cannot be called"),
        (("--name", "a b", "db1"), "--name"),
        (("--data", "here", "db1"), "absolute"),
        (("--grpc-port", "7101", "db1"), "--grpc-port (7101) overlaps --client-port (7101)"),
        (("--client-port", "7000", "db1", "db1"), "(7000 to 7001) overlaps --port (7001 to 7002)"),
        (("--http-port", "65535", "db1", "db1"), "--http-port (65535 to 65536) goes past"),
        (("--name", "new", "--data", folder, "localhost"), "in the data directory"),
        (("--grpc-port", "0", "db1"), "--grpc-port"),
    ):
        refused = holdfast("new-cluster", "--output", folder / "new", *arguments, code=USAGE)
        check(
            words in refused.stderr and not (folder / "new").exists(),
            f"{arguments} is refused",
            result=refused,
        )
    holdfast("new-cluster", "--output", folder, "localhost", code=FOREIGN)
    for name in ("one", "two"):
        holdfast(
            "new-cluster",
            "--name",
            name,
            "--data",
            "/dev/shm",
            "--port",
            free_block(PORT_KINDS),
            "--output",
            folder / name,
            "localhost",
        )
        (folder / f"{name}.toml").write_text(
            (folder / name / "member1" / f"{name}.toml").read_text()
        )
    (folder / "one-client.toml").write_text((folder / "one/client/one-client.toml").read_text())
    check(
        "one.toml two.toml" in holdfast("status", config=folder, code=USAGE).stderr,
        "no cluster is guessed",
    )
    check(
        "empty"
        in holdfast("status", "--config", "", config=folder / "one.toml", code=USAGE).stderr,
        "nor for an empty name",
    )
    check("in memory" in findings(folder / "one.toml", PROBLEM)["disk"], "a directory in memory")
    for arguments, words in (
        (("stauts",), "did you mean 'status'"),
        (("member", "replce"), "did you mean 'replace'"),
        (("status", "--jsno"), "did you mean '--json'"),
        (("frobnicate",), "holdfast --help"),
        (("truncate", "--xyzzy=1"), "holdfast truncate --help"),
    ):
        refused = holdfast(*arguments, code=USAGE)
        check(words in refused.stderr, f"{arguments}: {words}", result=refused)


def chosen_ports(folder):
    """The table and the files have the ports of the flags, also where the ranges touch."""
    flags = "--port 8000 --client-port 8002 --http-port 8004 --grpc-port 65534".split()
    made = holdfast("new-cluster", "--output", folder / "new", *flags, "db1", "db2", "db1")
    expected = [
        ["db1:8000", "db1:8002", "127.0.0.1:8004", "db1:65534"],
        ["db2:8000", "db2:8002", "127.0.0.1:8004", "db2:65534"],
        ["db1:8001", "db1:8003", "127.0.0.1:8005", "db1:65535"],
    ]
    rows = [row.split() for row in re.findall(r"^\d +(.*)", made.stdout, re.M)]
    check(rows == expected, "the table has the addresses", result=made)
    for file in ("member2/holdfast.toml", "client/holdfast-client.toml"):
        written = re.findall(r'address = "(.*)"', (folder / "new" / file).read_text())
        check(written == sum(expected, []), f"{file} has the addresses: {written}")
    made = holdfast("new-cluster", "--output", folder / "local", "localhost", "127.0.0.1", "::1")
    expected = [
        ["localhost:7001", "localhost:7101", "127.0.0.1:7201", "off"],
        ["127.0.0.1:7002", "127.0.0.1:7102", "127.0.0.1:7202", "off"],
        ["[::1]:7003", "[::1]:7103", "[::1]:7203", "off"],
    ]
    rows = [row.split() for row in re.findall(r"^\d +(.*)", made.stdout, re.M)]
    check(rows == expected, "the spellings of localhost are one host", result=made)


def local_steps(folder):
    """The command that is printed for loopback addresses starts the cluster."""
    hosts = [f"127.{os.getpid() % 250 + 1}.{os.getpid() // 250 % 250}.{member}" for member in ALL]
    port = free_block(PORT_KINDS)
    flags = ["--output", folder / "my files", "--data", folder / "data", "--port", port]
    made = holdfast("new-cluster", *flags, *hosts)
    step = shlex.split(re.search(r"holdfast (apply .*)", made.stdout)[1])
    try:
        holdfast(*step, "--yes")
        holdfast("append", "--deadline", f"{PATIENCE}s", "hello", config=folder / "my files/client")
    finally:
        end_members(folder)


def next_line(process):
    check(select.select([process.stdout], [], [], PATIENCE)[0], f"{process.args} prints a line")
    return process.stdout.readline()


def pipes(folder):
    """Many lines at once, a backup into a pipe, and a status that stays."""
    cluster = running(PROGRAMS, folder)
    config, log, patient = cluster.client_config, Log(cluster), ("--deadline", f"{PATIENCE}s")
    try:
        await_members(cluster)
        lines = [f"line {number}" for number in range(3000)]
        many = ("append", "--in-flight", 200, *patient, "--key", "7:1")
        positions = holdfast(*many, config=config, stdin="\n".join(lines).encode()).stdout.split()
        for position, line in zip(positions, lines, strict=True):
            log.note(int(position), line)
        check(
            holdfast(*many, config=config, stdin="\n".join(lines).encode()).stdout.split()
            == positions,
            "keys hold",
        )

        with subprocess.Popen(
            [PROGRAMS / "holdfast", "append", "--config", config, "--in-flight", "8", *patient],
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        ) as slow:
            slow.stdin.write(b"alone\nhal")
            log.note(int(next_line(slow)), "alone")
            slow.stdin.write(b"f\n")
            log.note(int(next_line(slow)), "half")

        refused = holdfast(
            "append",
            "--in-flight",
            8,
            *patient,
            config=config,
            code=None,
            stdin=b"before\n" + b"x" * (2 << 20) + b"\nafter\n",
        )
        check(
            refused.returncode in (REFUSED, UNKNOWN) and "stopped at line 2" in refused.stderr,
            "a line that is too long",
            result=refused,
        )
        log.note(int(refused.stdout), "before")
        log.unknown.add("after")
        log.check_everywhere()

        copy = holdfast("backup", "--output", "-", *patient, config=config).bytes
        check(
            "intact, 300" in holdfast("check-backup", "/dev/stdin", stdin=copy).stdout,
            "the stream is a backup",
        )
        holdfast("check-backup", "/dev/stdin", stdin=copy[:-20], code=DAMAGED)

        with subprocess.Popen(
            [PROGRAMS / "holdfast", "status", "--config", config, "--watch", "--json"],
            bufsize=0,
            stdout=subprocess.PIPE,
        ) as watch:
            wait_until(
                lambda: json.loads(next_line(watch))["level"] == "well",
                "the watch shows a cluster that works",
                cluster,
            )
            cluster.kill_all()
            wait_until(
                lambda: json.loads(next_line(watch))["level"] == "stopped", "and its end", cluster
            )
        lost = holdfast(
            "append",
            "--in-flight",
            8,
            "--deadline",
            "200ms",
            config=config,
            stdin=b"a\nb\n",
            code=NO_ANSWER,
        )
        check("stopped at line 1" in lost.stderr, "without members nothing is written", result=lost)
    finally:
        cluster.kill_all()


def completions(folder):
    for shell in ("zsh", "fish"):
        (folder / shell).write_text(holdfast(f"--print-{shell}-completion").stdout)

    (folder / "bash").write_text(holdfast("--print-completion").stdout)
    (folder / "my file.toml").touch()

    def bash(line):
        return [
            "bash",
            "-c",
            f"""source ./bash; COMP_WORDS=(holdfast {line} {"''" * line.endswith(" ")})
                COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _holdfast
                printf '%s\\n' "${{COMPREPLY[@]}}"
                """,
        ]

    def fish(line):
        return ["fish", "--no-config", "-c", f"source fish; complete -C 'holdfast {line}'"]

    def zsh(line):
        # In place of the completion system, which needs a terminal.
        return [
            "zsh",
            "-f",
            "-c",
            f"""words=(holdfast {line} {"''" * line.endswith(" ")})
                CURRENT=$#words; PREFIX=$words[-1]
                _files() {{ print -l -- $PREFIX* }}
                _describe() {{ print -l -- ${{(M)${{(P)2}}:#$PREFIX*}} }}
                _holdfast() {{ source ./zsh }}; _holdfast""",
        ]

    for line, *words in (
        ("doc", "doctor"),
        ("member rep", "replace"),
        ("retention ", "show", "set", "hold", "release"),
        ("retention s", "show", "set"),
        ("status --wa", "--watch"),
        ("member list --con", "--config"),
        ("retention set --ag", "--age"),
        ("listeners --json k", "kick"),
        ("status --config my", "my file.toml"),
        ("listeners --config my", "my file.toml"),
    ):
        for command in (bash(line), fish(line), zsh(line)):
            done = subprocess.run(
                command,
                cwd=folder,
                text=True,
                capture_output=True,
                timeout=PATIENCE,
                env={**os.environ, "HOME": str(folder), "PATH": f"{PROGRAMS}:{os.environ['PATH']}"},
            )
            offered = {
                each.replace("\t", ":").partition(":")[0] for each in done.stdout.splitlines()
            }
            check(offered == set(words), f"{command[0]} completes '{line}'", result=done)


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as scratch:
        cases = (first_cluster, refusals, chosen_ports, local_steps, pipes, completions)
        {case.__name__: case for case in cases}[sys.argv[2]](pathlib.Path(scratch))
    print("passed")
