"""Cases of cluster_test.py: what commands of `holdfast` do besides calling a member."""

import json
import os
import re
import shutil
import subprocess
import threading

import mesos_directory
from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import (ALL, DAMAGED, DONE, FOREIGN, IN_USE, NO_ANSWER, PATIENCE, REFUSED, USAGE, Log, await_members, catch_up,
                             check, coordinators, snapshot, status, the_coordinator, votes, wait_until)

# real/config/exit_code.h, real/cli/output.h
STORAGE, DISK_FULL, READER_GONE = 10, 11, 141


def holdfast(cluster, *arguments, **more):
    return subprocess.run([f"{cluster.programs}/holdfast", *map(str, arguments)], stdin=subprocess.DEVNULL, text=True,
                          stderr=subprocess.PIPE, timeout=2 * PATIENCE, check=False, **{"stdout": subprocess.PIPE, **more})


def printed_into(cluster, output, *arguments):
    """The exit code and what is said of it, of a command whose standard output is that file or descriptor."""
    result = holdfast(cluster, *arguments, stdout=output)
    result.stdout = ""
    return result


def output(cluster):
    """What is printed gets where it was sent, or the command says that it did not; who is not read any more ends."""
    wait_until(lambda: coordinators(cluster), "somebody coordinates", cluster)
    log = Log(cluster)
    log.append_lines(20)
    config = ("--config", cluster.client_config)
    cluster.kill(1)
    directory = cluster.data(1) / "log"
    commands = [("read", *config), ("read", "--json", *config), ("tail", "--from", 0, *config), ("status", "--json", *config),
                ("status", *config), ("dump", directory), ("dump", "--json", directory), ("check", directory),
                ("append", "one more", *config), ("--help",)]
    with open("/dev/full", "wb") as full:
        for command in commands:
            result = printed_into(cluster, full, *command)
            check(result.returncode == DISK_FULL and "standard output: No space left on device" in result.stderr,
                  f"{command} tells of a full disk", cluster, result)
    for command in commands:
        reading, writing = os.pipe()
        os.close(reading)
        result = printed_into(cluster, writing, *command)
        os.close(writing)
        check(result.returncode == READER_GONE and not result.stderr, f"{command} ends without its reader", cluster, result)
    closed = holdfast(cluster, "read", *config, stdout=None, preexec_fn=lambda: os.close(1))
    closed.stdout = ""
    check(closed.returncode == STORAGE and "Bad file descriptor" in closed.stderr, "no standard output", cluster, closed)

    # As in `tail | head`: the reader goes while nothing is new.
    tail = subprocess.Popen([f"{cluster.programs}/holdfast", "tail", *config, "--from", "0"], stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE, text=True)
    check(tail.stdout.readline() == f"{min(log.entries)}\tentry 1\n", "tail prints", cluster)
    tail.stdout.close()
    check(tail.wait(PATIENCE) == READER_GONE and not tail.stderr.read(), "and ends", cluster)
    tail.stderr.close()
    # Whoever appends lines is told which of them are in the log.
    reading, writing = os.pipe()
    os.close(reading)
    lines = subprocess.run([f"{cluster.programs}/holdfast", "append", *config], input="a\nb\n", stdout=writing,
                           stderr=subprocess.PIPE, text=True, timeout=2 * PATIENCE, check=False)
    os.close(writing)
    lines.stdout = ""
    check(lines.returncode == READER_GONE and "stopped after line 1, which is in the log" in lines.stderr, "it stops", cluster,
          lines)


def in_record(sectors, start, place):
    """Whether the record of LevelDB's log that begins at start holds the byte at place. Its size depends on how many
    entries were written together."""
    log = b"".join(sectors[sector + 8:sector + 512] for sector in range(512, len(sectors), 512))
    length = int.from_bytes(log[start + 4:start + 6], "little")
    return start <= place < start + 7 + length


def directories(cluster):
    """A directory is verified and printed; one with a flipped byte is refused by name."""
    wait_until(lambda: coordinators(cluster), "somebody coordinates", cluster)
    log = Log(cluster)
    log.append_lines(20)
    catch_up(cluster)
    running = holdfast(cluster, "check", cluster.data(1) / "log")
    check(running.returncode == IN_USE and "locked" in running.stdout, "a member that runs has it", cluster, running)
    check(set(cluster.stop_all().values()) == {DONE}, "they end", cluster)
    sound = cluster.data(1) / "log"
    before = snapshot(sound)
    result = holdfast(cluster, "check", sound)
    check(result.returncode == DONE and "VOTING" in result.stdout, "it is sound", result=result)
    by_member = holdfast(cluster, "check", cluster.data(1))
    check(by_member.stdout == result.stdout, "the directory around it will do as well", result=by_member)
    dumped = holdfast(cluster, "dump", sound)
    check(dumped.returncode == DONE and all(entry in dumped.stdout for entry in log.entries.values()), "all are printed",
          result=dumped)
    said = holdfast(cluster, "dump", "--json", sound)
    check(said.returncode == DONE and json.loads(said.stdout)["end"] == max(log.entries), "as JSON too", result=said)
    check(snapshot(sound) == before, "nothing in it was changed")

    damaged = cluster.folder / "damaged"
    shutil.copytree(sound, damaged)
    file = max(damaged.glob("*.log"), key=lambda path: path.stat().st_size)
    content = bytearray(file.read_bytes())
    # One of them may lie in two sectors.
    in_file = next(found for found in map(content.find, (b"entry 7", b"entry 8")) if found >= 0)
    content[in_file] ^= 1
    file.write_bytes(content)
    # Sectors of 512 bytes hold 504 of the log, the first none (real/disk/log_sectors.h).
    place = (in_file // 512 - 1) * 504 + in_file % 512 - 8
    for command in ("check", "dump"):
        result = holdfast(cluster, command, damaged)
        check(result.returncode == DAMAGED and file.name in result.stdout, f"{command} names the file", result=result)
        named = re.search(rf"{re.escape(file.name)}\D+(\d+)", result.stdout)
        check(named and in_record(content, int(named[1]), place), f"{command} names the record of byte {place}", result=result)
    result = holdfast(cluster, "check-backup", sound)
    check("cannot be read: Is a directory" in result.stderr, "an error of reading is not called damage", result=result)
    for nothing in (cluster.folder / "none", cluster.folder):
        result = holdfast(cluster, "check", nothing)
        check(result.returncode == FOREIGN and str(nothing) in result.stdout, "no log directory", result=result)


def imported(cluster):
    """A cluster begins with the log of a Mesos replica, which stays as it is."""
    cluster.kill_all()
    entries = [f"of Mesos {number}" for number in range(1, 21)]
    source = cluster.folder / "replica"
    mesos_directory.make(source, [entry.encode() for entry in entries])
    before = snapshot(source)
    result = holdfast(cluster, "check", source)
    check(result.returncode == DONE, "it is a sound directory", result=result)
    new = Cluster(cluster.programs, cluster.folder.parent / "new")
    new.configure(free_ports(3 * MEMBERS))
    unsure = holdfast(cluster, "import-mesos", source, "--config", new.config(1))
    check(unsure.returncode == REFUSED and "--never-started" in unsure.stderr, "who does not answer proves nothing", result=unsure)
    for member in ALL:
        result = holdfast(cluster, "import-mesos", source, "--config", new.config(member), "--never-started")
        check(result.returncode == DONE and str(source) in result.stdout, f"member {member} is made", result=result)
    again = holdfast(cluster, "import-mesos", source, "--config", new.config(1), "--never-started")
    check(again.returncode == FOREIGN and "already holds a log" in again.stderr, "not twice", result=again)
    ours = holdfast(cluster, "import-mesos", cluster.data(2) / "log", "--config", cluster.config(1), "--never-started")
    check(ours.returncode == FOREIGN and "a member of holdfast" in ours.stderr, "not one of ours", result=ours)
    check(snapshot(source) == before, "the replica's directory was not changed")
    try:
        new.start_all()
        wait_until(lambda: votes(new), "all members vote", new)
        log = Log(new)
        for position, entry in enumerate(entries, 1):
            log.note(position, entry)
        log.append(5)
        log.check_everywhere()
        check(all(row["begin"] == 0 for row in status(new).values()), "from the beginning", new)
        wait_until(lambda: new.call("upgrade", "--finish").returncode == DONE, "the upgrade is finished", new)
        lines = [f"in a run {number}" for number in range(200)]
        result = new.call("append", "--in-flight", 256, "--deadline", f"{PATIENCE}s", stdin="\n".join(lines),
                          timeout=2 * PATIENCE)
        check(result.returncode == DONE, "a stream is appended", new, result)
        for position, entry in zip(result.stdout.split(), lines, strict=True):
            log.note(int(position), entry)
        new.kill_all()
        in_runs = [json.loads(holdfast(new, "check", "--json", new.data(member) / "log").stdout).get("in_runs", 0)
                   for member in ALL]
        check(0 < max(in_runs) <= 200, f"only new entries are in runs: {in_runs}", new)
        new.start_all()
        wait_until(lambda: votes(new), "all members start with runs behind the records of Mesos", new)
        log.check_everywhere()
    finally:
        new.kill_all()


class Appending:
    """Appends lines one after the other, by one program that is never told to try again."""

    def __init__(self, cluster):
        self.cluster, self.ended, self.written = cluster, threading.Event(), 0
        self.program = subprocess.Popen(
            [f"{cluster.programs}/holdfast", "append", "--config", str(cluster.client_config), "--deadline", f"{PATIENCE}s"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.thread = threading.Thread(target=self.write)
        self.thread.start()

    def write(self):
        while not self.ended.wait(0.005):
            self.written += 1
            self.program.stdin.write(f"steady {self.written}\n")
            self.program.stdin.flush()

    def end(self, log):
        """All that was written is in the log, in its order."""
        self.ended.set()
        self.thread.join()
        said, _ = self.program.communicate(timeout=2 * PATIENCE)
        positions = [int(line) for line in said.splitlines()]
        check(self.program.returncode == DONE and len(positions) == self.written > 0, "all lines are appended", self.cluster)
        for number, position in enumerate(positions, 1):
            log.note(position, f"steady {number}")


def times(cluster, member, event):
    """When the member's log tells of it; texts that sort as times do."""
    return re.findall(rf"^time=(\S+) level=info event={event} ", cluster.log(member).read_text(), re.M)


def hand_over(cluster):
    """Whoever is told to end hands over first, and so does who is told to hand over; no append is lost or late."""
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    log = Log(cluster)
    log.append(3)
    appending = Appending(cluster)
    try:
        for _ in range(3):
            first = the_coordinator(cluster)
            known = {member: len(times(cluster, member, "elected")) for member in ALL}
            code = cluster.stop(first)
            gone = times(cluster, first, "ended")[-1]
            check(code == DONE, f"member {first} ends: {code}", cluster)
            elected = [(member, when) for member in ALL if member != first
                       for when in times(cluster, member, "elected")[known[member]:]]
            check(any(when <= gone for _, when in elected),
                  f"another coordinates before member {first} has ended at {gone}: {elected}", cluster)
            check(times(cluster, first, "handed_over"), "it was told to", cluster)
            cluster.start(first)
            await_members(cluster)
        first = the_coordinator(cluster)
        said = cluster.call("hand-over")
        check(said.returncode == DONE and int(said.stdout) == the_coordinator(cluster) != first, "handed over", cluster, said)
        for _ in range(2):
            # To the one that coordinates already it is no change.
            said = cluster.call("hand-over", "--to", first)
            check(said.returncode == DONE and int(said.stdout) == first == the_coordinator(cluster), "and back", cluster, said)
        wrong = cluster.call("hand-over", "--to", 9)
        check(wrong.returncode == USAGE and "no member 9" in wrong.stderr, "to nobody", cluster, wrong)
    finally:
        appending.end(log)
    log.check_everywhere()
    # All at once: whoever coordinates last does not wait for long.
    check(set(cluster.stop_all().values()) == {DONE}, "they end", cluster)
    nobody = cluster.call("hand-over", "--deadline", "1s")
    check(nobody.returncode == NO_ANSWER and "no other voting member" in nobody.stderr, "nobody is there", cluster, nobody)
