#!/usr/bin/env python3
"""Measures what one flipped bit costs while the quorum needs the damaged member.

Three members run on loopback, without the scrub.  The log is filled, one follower is stopped, and
small appends go on at a steady rate.  Then a bit flips in an old table of another member, and a
read meets it.  The bytes of the repair are what that member has read and written beyond the sound
member, which has the same load.

exit codes: 0 measured; 1 something failed; 2 bad usage
"""

import argparse
import contextlib
import pathlib
import shutil
import time

import harness
from harness import MB, BenchCluster, Failed

MARK = "the entry in which a bit flips"
LOAD_BYTES = 100
# The load runs for this many seconds before the bit flips.
LEAD_SECONDS = 2


def mount_directories(cluster: BenchCluster, size: float, stack: contextlib.ExitStack) -> None:
    """Gives each member a tmpfs of its own, which takes memory only for what it holds."""
    for member in cluster.members:
        data = cluster.data(member)
        data.mkdir()
        harness.run("mount", "-t", "tmpfs", "-o", f"size={int(size)},mode=700", "tmpfs", data)
        stack.callback(harness.run, "umount", data)
        with cluster.config(member).open("a") as file:
            file.write("\n[store]\nin_memory = true\n")
    stack.callback(cluster.kill_all)


def shrink_directories(cluster: BenchCluster, percent: int) -> None:
    for member in cluster.members:
        data = cluster.data(member)
        size = shutil.disk_usage(data).used * 100 // percent
        harness.run("mount", "-o", f"remount,size={size}", data)
        print(f"member {member}: {shutil.disk_usage(data).free / MB:,.0f} MB free "
              f"of {size / MB:,.0f} MB", flush=True)


def fill(cluster: BenchCluster, arguments: argparse.Namespace) -> int:
    """Returns the position of MARK, which lies early in the log."""
    entries = arguments.megabytes * MB / arguments.size
    before = cluster.fill(arguments.size, entries / 20)
    position = int(cluster.command("append", MARK))
    cluster.fill(arguments.size, max(entries - before, 20 * MB / arguments.size))
    cluster.settle()
    return position


def find_mark(data: pathlib.Path) -> tuple[pathlib.Path, int]:
    for table in sorted((data / "log").glob("*.ldb")):
        if (at := table.read_bytes().find(MARK.encode())) >= 0:
            return table, at
    raise Failed(f"no table of {data} has the marked entry; use more --megabytes")


def flip(table: pathlib.Path, at: int) -> None:
    with table.open("r+b") as file:
        file.seek(at)
        file.write(bytes([ord(MARK[0]) ^ 4]))


def measure(cluster: BenchCluster, arguments: argparse.Namespace, position: int) -> None:
    coordinator = cluster.coordinator()
    stopped, follower = (member for member in cluster.members if member != coordinator)
    damaged, sound = coordinator, follower
    if arguments.damaged == "follower":
        damaged, sound = sound, damaged
    table, at = find_mark(cluster.data(damaged))
    print(f"the tables of member {damaged} ({arguments.damaged}) have "
          f"{harness.size_of(cluster.data(damaged), '.ldb') / MB:,.0f} MB, "
          f"and {table.name} has {table.stat().st_size / MB:.1f} MB", flush=True)
    cluster.stop(stopped)
    with cluster.load(LOAD_BYTES, arguments.seconds, arguments.rate) as load:
        time.sleep(LEAD_SECONDS)
        before = [cluster.file_bytes(member) for member in (damaged, sound)]
        began = time.monotonic()
        flip(table, at)
        # The read may fail, because the member starts again.
        cluster.call("read", "--member", damaged, "--from", position, "--to", position)
        if not cluster.status(damaged).get("damage_found_ms"):
            time.sleep(LEAD_SECONDS)
        if "event=damage_found " not in cluster.log(damaged).read_text():
            raise Failed(f"the read has not met the damage:\n{cluster.last_lines(damaged)}")
        cluster.wait_for("the repair ends",
                         lambda: "event=repaired " in cluster.log(damaged).read_text())
        took = time.monotonic() - began
        if load.process.poll() is not None:
            raise Failed(f"the repair took {took:.0f} s, and outlasted the load; raise --seconds")
        report = load.report()
    # The counts end with the load, so that they include compactions that follow the repair.
    after = [cluster.file_bytes(member) for member in (damaged, sound)]
    read, written = (after[0][i] - before[0][i] - (after[1][i] - before[1][i]) for i in (0, 1))
    print(f"longest wait of an append  {report['max_ms'] / 1000:8.3f} s\n"
          f"failed appends             {report['failed']:8}\n"
          f"written for the repair     {written / MB:8.1f} MB\n"
          f"read for the repair        {read / MB:8.1f} MB")


def main() -> None:
    parser = harness.parser_of(__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default=harness.ROOT / "build/release/bin",
                        metavar="DIR", help="the folder with holdfast and holdfastd")
    parser.add_argument("--megabytes", type=harness.positive_number, default=200, metavar="N",
                        help="size of the log (%(default)s)")
    parser.add_argument("--size", type=harness.positive_integer, default=65536, metavar="BYTES",
                        help="size of the entries that fill the log (%(default)s)")
    parser.add_argument("--rate", type=harness.positive_integer, default=200, metavar="N",
                        help="appends a second during the repair (%(default)s)")
    parser.add_argument("--seconds", type=harness.positive_number, default=10, metavar="N",
                        help="how long these appends go on (%(default)s)")
    parser.add_argument("--damaged", choices=("coordinator", "follower"), default="coordinator",
                        help="the member whose bit flips (%(default)s)")
    parser.add_argument("--full", type=int, choices=range(1, 100), metavar="PERCENT",
                        help="put each directory on a tmpfs that is this full; needs root, and "
                             "memory for three logs")
    arguments = parser.parse_args()
    with (harness.reporting_failures("repair_pause"),
          harness.temporary_cluster(arguments.bin, arguments.dir) as cluster,
          contextlib.ExitStack() as stack):
        room = (2 * arguments.megabytes + 1000) * MB
        cluster.configure_three()
        if arguments.full:
            mount_directories(cluster, room, stack)
        else:
            cluster.require_space(2 * room)
        cluster.turn_scrub_off()
        cluster.found()
        position = fill(cluster, arguments)
        if arguments.full:
            shrink_directories(cluster, arguments.full)
        measure(cluster, arguments, position)


if __name__ == "__main__":
    main()
