#!/usr/bin/env python3
"""A real cluster under faults, judged by the properties: chaos.py --build build/release [--seconds N] [--seed S]

Three members run on loopback behind links that can be broken, with clients that write, read and
truncate.  They are killed, paused, partitioned and wiped, their clocks drift, and their disks fail,
hang, fill up or come back as older copies.  Their name servers fall silent, their log output
blocks, and 200 readers come at once.  In the end all faults are removed and the log is read.
`holdfast-sim judge` checks the events of members and clients, and `holdfast-sim replay` replays
every run of a member.  Ends only processes that it started.

DiskFills fills a tmpfs, which only root can mount; other users run without that fault.

The seed decides which faults happen; their exact timing depends on the machine.

--with COMMIT runs an older release beside this one, with clients of both.  Its programs are built in
build/releases/ once.  All members start with the older release.  Before any fault they are upgraded
one after the other and taken back under load, and no append may fail; the same goes on while there
are faults.  The programs of this build judge all of them; each release replays the runs of its own
members.

--finish runs `upgrade --finish` before the first fault, which stores the members' addresses in the
log.  They then call each other at these, so faults of links and names are left out.
"""

import argparse
import collections
import errno
import pathlib
import random
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

import chaos_surroundings
import client_notes
import releases

from chaos_fault import ALL, DISK_FULL, PATIENCE, STORAGE_FAILED, ChaosError, Fault
from cluster import DONE, MEMBERS, Cluster, ClusterError, free_ports
from links import Links

# Has a disk of its own, of so many bytes.
SMALL = 3
SMALL_DISK = 1 << 29
# What a coordinator wants to be free (store.reserve), and what is left when it is not to have that.
RESERVE = 64 << 20
MiB = 1 << 20
# Log events that show what the faults did to the members.
EFFECTS = ("disk_stalled", "disk_low", "storage_failed", "lines_lost", "older_copy", "handed_over")


def has_begun(file):
    """A trace has its space, all zeros, before its first word."""
    try:
        with open(file, "rb") as opened:
            return opened.read(1) not in (b"", b"\0")
    except FileNotFoundError:
        return False


class ChaosCluster(Cluster):
    """Its member SMALL has its data on a disk of its own."""

    def disk(self, member):
        return self.folder / f"disk{member}"

    def data(self, member):
        return self.disk(member) / "data"


class World:
    """The cluster, its links, and the notes of what is done to it."""

    def __init__(self, build, folder, older=None):
        """`older`: the build of the release that runs beside this one."""
        self.build, self.folder = pathlib.Path(build), pathlib.Path(folder)
        self.older = older and pathlib.Path(older)
        self.rollout = releases.Rollout(ALL, self.older or self.build, self.build)
        ports = free_ports(3 * MEMBERS + MEMBERS * (MEMBERS - 1))
        own, between = ports[:3 * MEMBERS], ports[3 * MEMBERS:]
        pairs = dict(zip([(i, j) for i in ALL for j in ALL if i != j], between))
        self.cluster = ChaosCluster((self.older or self.build) / "bin", self.folder / "cluster")
        for member in ALL:
            self.cluster.disk(member).mkdir(parents=True)
        # An earlier release does not know the key that allows a directory in memory.
        mount = ["mount", "-t", "tmpfs", "-o", f"size={SMALL_DISK}", "holdfast-chaos", self.cluster.disk(SMALL)]
        self.mounted = not older and subprocess.run(mount, capture_output=True, check=False).returncode == 0
        if not self.mounted:
            print("chaos: no disk fills up: that takes a tmpfs, and so root and one release", file=sys.stderr)
        small = {f"member{SMALL}": "\n[store]\nin_memory = true\n"} if self.mounted else {}
        self.cluster.configure(own, tables=lambda bearer: small.get(bearer, ""),
                               port_for=lambda bearer, member: pairs.get((bearer, member)))
        for member in ALL:
            config, port = self.cluster.config(member), pairs[member, chaos_surroundings.named_by(member)]
            config.write_text(config.read_text().replace(f'"127.0.0.1:{port}"', f'"localhost:{port}"'))
            if older:
                # As that release's new-cluster writes it.
                config.write_text(config.read_text().replace("[member]\n", "[member]\nformat = 4\n"))
        try:
            self.cluster.initialise()
        except ClusterError:
            self.unmount()
            raise
        self.cluster.programs = self.build / "bin"
        self.links = Links(pairs, {i: own[3 * (i - 1)] for i in ALL})
        self.ports = {i: own[3 * (i - 1):3 * i] for i in ALL}
        self.surroundings = {i: chaos_surroundings.Surroundings(
            self.folder / f"around{i}", self.build / "test" / "libchaos_preload.so", self.cluster.log(i)) for i in ALL}
        # Processes of faults that are under way.
        self.others = []
        self.lives = 0
        self.rates = {member: 1 for member in ALL}
        self.traces, self.recordings = [], []
        # By recording: the build whose member made it.
        self.makers = {}
        self.notes = open(self.folder / "deeds.notes", "w", encoding="utf-8", buffering=1)

    def note(self, member, deed):
        self.notes.write(f"{time.monotonic_ns()} {member} {deed}\n")

    def said(self, member, event):
        """How often, in all its lives."""
        self.surroundings[member].log.copy()
        return self.cluster.log(member).read_text().count(f"event={event} ")

    def start(self, member):
        self.lives += 1
        around = self.surroundings[member]
        trace = self.folder / f"member{member}-life{self.lives}.trace"
        recording = trace.with_suffix(".recording")
        maker = self.makers[recording] = self.rollout.builds[member]
        self.cluster.start(member, "--trace", trace, "--record", recording, "--clock-rate", str(self.rates[member]),
                           programs=maker / "bin", output=around.log.fifo, environment=around.environment)
        self.traces.append(trace)
        self.recordings.append(recording)

    def is_born(self, member):
        """Whether the life under way got as far as to its files."""
        return has_begun(next(file for file in reversed(self.traces) if file.name.startswith(f"member{member}-")))

    def forget_unborn(self):
        """Who was killed before it had made its files did nothing."""
        for files in (self.traces, self.recordings):
            files[:] = [file for file in files if has_begun(file)]

    def close(self):
        self.links.close()
        for process in self.others:
            process.kill()
            process.wait()
        for around in self.surroundings.values():
            around.log.close()
        self.unmount()

    def unmount(self):
        if self.mounted:
            subprocess.run(["umount", self.cluster.disk(SMALL)], check=False)
            self.mounted = False

    def end(self, member, number):
        """With a signal that it does not survive."""
        self.cluster.processes[member].send_signal(number)
        return self.await_end(member, f"did not end of signal {number}")

    def await_end(self, member, otherwise):
        """The exit code; what is wrong if it goes on."""
        process = self.cluster.processes.pop(member)
        try:
            code = process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise ChaosError(f"member {member} {otherwise} within {PATIENCE} s") from None
        self.note(member, "crash")
        self.surroundings[member].log.copy()
        return code

    def await_failure(self, member, wanted):
        """It ends by itself, because its disk fails."""
        code = self.await_end(member, "did not notice that its disk fails")
        if code not in wanted:
            raise ChaosError(f"member {member} ended with {code}, not one of {wanted}:\n"
                             f"{self.cluster.last_lines(member, 20)}")

    def statuses(self):
        """Member to status, of those that answer."""
        return {member: row["status"] for member, row in self.cluster.statuses("2s").items()}

    def all_vote(self):
        return [self.statuses().get(i) for i in ALL] == ["VOTING"] * MEMBERS

    def check_alive(self):
        for member in self.cluster.ended():
            code = self.cluster.processes.pop(member).returncode
            raise ChaosError(f"member {member} ended by itself with {code}:\n{self.cluster.last_lines(member, 30)}")


# --- faults

class Restarted(Fault):
    """Ends the process, and starts it again later."""
    lasts = (0.1, 3.0)
    number = signal.SIGKILL

    def begin(self):
        self.world.end(self.member, self.number)

    def mend(self):
        self.world.start(self.member)


class Kill(Restarted):
    pass


class Stop(Restarted):
    number = signal.SIGTERM

    def begin(self):
        code = self.world.end(self.member, self.number)
        # Of a process that is still being loaded the kernel takes care.
        unborn = code == -self.number and not self.world.is_born(self.member)
        if code != DONE and not unborn:
            raise ChaosError(f"member {self.member} was asked to end, and did with {code}")


class ChangeRelease(Stop):
    """Upgrades or downgrades it, as operators do.  Storm.draw() says when."""

    def mend(self):
        self.world.rollout.advance()
        self.world.start(self.member)


class Drift(Restarted):
    """From its next life on its clock runs at another speed than the others'."""

    def mend(self):
        self.world.rates[self.member] = random.choice((0.5, 0.8, 1, 1.25, 2))
        self.world.start(self.member)


class Abort(Restarted):
    number = signal.SIGABRT


class KillAll(Fault):
    lasts = (0.1, 1.5)
    alone = may_end = True

    def possible(self):
        return self.member == 1

    def begin(self):
        for member in ALL:
            self.world.end(member, signal.SIGKILL)

    def mend(self):
        for member in ALL:
            self.world.start(member)


class Pause(Fault):
    def begin(self):
        self.world.cluster.processes[self.member].send_signal(signal.SIGSTOP)

    def mend(self):
        self.world.cluster.processes[self.member].send_signal(signal.SIGCONT)


class Linked(Fault):
    outgoing = incoming = True

    def pairs(self):
        return self.world.links.of(self.member, self.outgoing, self.incoming)

    def begin(self):
        self.world.links.hold(self.pairs())

    def mend(self):
        self.world.links.mend(self.pairs())


class Isolate(Linked):
    pass


class Deafen(Linked):
    outgoing = False


class Mute(Linked):
    incoming = False


class Cut(Linked):
    def begin(self):
        self.world.links.cut(self.pairs())


class Slow(Linked):
    def begin(self):
        self.world.links.slow(self.pairs(), random.uniform(0.01, 0.3))


class Wipe(Fault):
    """Its disk is lost.  Only while all others have theirs."""
    lasts = (0.1, 2.0)

    def possible(self):
        return self.world.all_vote()

    def begin(self):
        self.world.end(self.member, signal.SIGKILL)
        shutil.rmtree(self.world.cluster.data(self.member))
        self.world.note(self.member, "wipe")

    def mend(self):
        self.world.start(self.member)


class DiskFails(Fault):
    """From now on no file grows; the next write fails, and the member ends rather than to go on."""
    lasts = (0.1, 2.0)
    may_end = True

    def possible(self):
        # One that is about to open its directory and its trace would end in another way.
        return self.member in self.world.statuses()

    def begin(self):
        process = self.world.cluster.processes[self.member]
        self.world.note(self.member, "disk")
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))

    def has_hit(self):
        # Nothing is written while the others cannot: one is paused, say, and the clients wait for it.
        return self.world.cluster.processes[self.member].poll() is not None

    def mend(self):
        self.world.await_failure(self.member, (STORAGE_FAILED, DISK_FULL))
        self.world.start(self.member)


class DiskFills(Fault):
    """Something else takes what is free: most of it, so that this member takes no appends if it coordinates, or all, so
    that it ends rather than to go on, if it is to write."""
    lasts = (1.0, 6.0)
    may_end = True

    def possible(self):
        return self.world.mounted and self.member == SMALL and self.member in self.world.statuses()

    def ballast(self):
        return self.world.cluster.disk(self.member) / "ballast"

    def said(self, event):
        return self.world.said(self.member, event)

    def begin(self):
        self.before = {event: self.said(event) for event in ("disk_low", "disk_well")}
        self.all = random.random() < 0.5
        # What is left may be written full as well.
        self.world.note(self.member, "disk")
        with open(self.ballast(), "wb", buffering=0) as file:
            free = shutil.disk_usage(self.ballast()).free
            left = 0 if self.all else RESERVE // 2
            try:
                for _ in range((free - left) // MiB + self.all):
                    file.write(bytes(MiB))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def mend(self):
        process = self.world.cluster.processes[self.member]
        # Who has written all there is to write ends before it looks.
        if process.poll() is None and self.said("disk_low") == self.before["disk_low"]:
            raise ChaosError(f"member {self.member} did not notice that its disk fills up")
        self.ballast().unlink()
        # It may be about to end of a write that failed before.
        end = time.monotonic() + 2
        while time.monotonic() < end and process.poll() is None:
            time.sleep(0.05)
        if process.poll() is not None:
            self.world.await_failure(self.member, (STORAGE_FAILED, DISK_FULL))
            self.world.start(self.member)
        elif self.said("disk_well") == self.before["disk_well"]:
            raise ChaosError(f"member {self.member} did not notice that its disk has space again")


class Garbage(Fault):
    """Strangers at all its ports."""
    lasts = (0.1, 0.2)

    def begin(self):
        for port in self.world.ports[self.member]:
            for _ in range(20):
                with socket.socket() as stranger:
                    stranger.settimeout(1)
                    try:
                        stranger.connect(("127.0.0.1", port))
                        stranger.sendall(random.randbytes(random.randrange(1, 4000)))
                    except OSError:
                        pass

    def mend(self):
        pass


FAULTS = [Kill, Stop, Drift, Abort, KillAll, Pause, Isolate, Deafen, Mute, Cut, Slow, Wipe, DiskFails, DiskFills, Garbage,
          *chaos_surroundings.FAULTS]


class Storm:
    """Draws faults, at most two at a time and never two of one member."""

    def __init__(self, world, seed, mean_gap, kinds):
        self.world, self.mean_gap, self.kinds = world, mean_gap, kinds
        self.random = random.Random(seed)
        self.under_way = []  # (when it is mended, fault)
        self.counts = collections.Counter({kind.__name__: 0 for kind in kinds})

    def run_once(self, kind):
        """Without other faults, and no longer than it takes to hit."""
        wait_until_all_vote(self.world)
        fault = kind(self.world, self.random.choice(ALL))
        fault.expect(fault.possible, "is ready for this fault")
        fault.begin()
        fault.mend()

    def run(self, seconds, report):
        began = time.monotonic()
        next_at = began + 1
        while (now := time.monotonic()) < began + seconds:
            self.mend_due(now)
            if now >= next_at:
                self.begin_one(now)
                next_at = now + self.random.expovariate(1 / self.mean_gap)
            if not any(fault.may_end for _, fault in self.under_way):
                self.world.check_alive()
            report(now - began, self.counts)
            time.sleep(0.05)
        # Two rounds: what has not hit is waited for when the others are mended.
        self.mend_due(float("inf"))
        self.mend_due(float("inf"))

    def overdue(self, now):
        return [entry for entry in self.under_way if entry[0] <= now]

    def mend_due(self, now):
        for entry in self.overdue(now):
            others = [fault for _, fault in self.under_way if fault is not entry[1]]
            if entry[1].has_hit() or not any(fault.has_hit() for fault in others):
                self.under_way.remove(entry)
                entry[1].mend()

    def draw(self):
        # Between two releases, every second one is a step from one to the other.
        if self.world.older and 2 * self.counts[ChangeRelease.__name__] <= self.counts.total():
            return ChangeRelease(self.world, self.world.rollout.member)
        # Every kind comes up before one comes up much more often.
        weights = [1 / (1 + self.counts[kind.__name__]) ** 2 for kind in self.kinds]
        kind = self.random.choices(self.kinds, weights)[0]
        return kind(self.world, self.random.choice(ALL))

    def begin_one(self, now):
        fault = self.draw()
        kind = type(fault)
        busy = {other.member for _, other in self.under_way}
        alone = any(other.alone or fault.alone for _, other in self.under_way)
        # What is overdue waits for others to be mended: nothing comes in its way any more.
        if len(self.under_way) >= 2 or self.overdue(now) or fault.member in busy or alone or not fault.possible():
            return
        fault.begin()
        self.counts[kind.__name__] += 1
        # To begin it may take long: a disk is filled.
        self.under_way.append((time.monotonic() + self.random.uniform(*kind.lasts), fault))


# --- clients

class Clients:
    """Of each release the same."""

    def __init__(self, world, first=100):
        self.world = world
        # By the number of their first node.
        self.builds = {first: world.build} | ({first + 50: world.older} if world.older else {})
        self.notes, self.processes = [], []

    def command(self, first, role, offset, *more):
        node = first + offset
        notes = self.world.folder / f"{role}{node}.notes"
        self.notes.append(notes)
        program = self.builds[first] / "test" / "chaos_client"
        return [str(part) for part in (program, "--config", self.world.cluster.client_config, "--notes", notes,
                                       "--role", role, "--node", node, *more)]

    def start_writers(self):
        for first in self.builds:
            self.processes.append(subprocess.Popen(self.command(first, "write", 0, "--pause", "5ms"), stdin=subprocess.DEVNULL))

    def start(self):
        for first in self.builds:
            for command in (self.command(first, "write", 0),
                            self.command(first, "write", 20, "--pause", "5ms", "--clients", 3),
                            self.command(first, "read", 40, "--pause", "200ms", "--deadline", "5s")):
                self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL))

    def end(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            if process.wait(PATIENCE) != DONE:
                raise ChaosError(f"a client ended with {process.returncode}")

    def kill(self):
        for process in self.processes:
            if process.poll() is None:
                process.kill()
                process.wait()

    def acknowledged(self):
        """How many appends, by what is written of the notes by now."""
        return sum(len(re.findall(r" append_returned \d+ 0 ", file.read_text())) for file in self.notes
                   if file.name.startswith("write"))

    def acknowledge(self):
        """Whether they get answers now."""
        before = self.acknowledged()
        time.sleep(2)
        return self.acknowledged() > before

    def read_all(self):
        """Every member, whole."""
        for first in self.builds:
            done = subprocess.run(self.command(first, "read", 41, "--once", "--deadline", "30s"), capture_output=True,
                                  text=True, timeout=PATIENCE, check=False)
            if done.returncode != DONE:
                raise ChaosError(f"in the end not every member can be read:\n{done.stdout}{done.stderr}")


def wait_until_whole(world, clients):
    """Mended, so all members vote, and appends are acknowledged."""
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        world.check_alive()
        if world.all_vote() and clients.acknowledge():
            return
        time.sleep(0.2)
    raise ChaosError(f"{PATIENCE} s after the last fault not all members vote, or appends fail: {world.statuses()}")


def run_release(world, member, build):
    """It ends, and starts again with that release."""
    if world.rollout.builds[member] != build:
        world.end(member, signal.SIGTERM)
        world.rollout.builds[member] = build
        world.start(member)


def wait_until_all_vote(world):
    end = time.monotonic() + PATIENCE
    while not (world.all_vote() and world.cluster.coordinator()):
        if time.monotonic() > end:
            raise ChaosError(f"not all members vote after a change of release: {world.statuses()}")
        time.sleep(0.1)


def upgrade_and_take_back(world):
    """Changes one member after the other under load, without other faults.  Returns the clients' notes."""
    clients = Clients(world, first=80)
    try:
        wait_until_all_vote(world)
        clients.start_writers()
        for build in (world.build, world.older):
            for member in ALL:
                run_release(world, member, build)
                wait_until_all_vote(world)
        clients.end()
    finally:
        clients.kill()
    appends = client_notes.count(clients.notes)
    print(f"  upgraded and taken back: {appends.acknowledged} appends acknowledged, {appends.failed} failed; "
          f"the longest took {appends.longest * 1000:.0f} ms", flush=True)
    if appends.failed or not appends.acknowledged:
        raise ChaosError("every append must work while members change their release one after the other")
    return clients.notes


def finish_upgrade(world):
    wait_until_all_vote(world)
    done = world.cluster.call("upgrade", "--finish", "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE)
    if done.returncode != DONE:
        raise ChaosError(f"upgrade --finish: exit {done.returncode}\n{done.stdout}{done.stderr}")


def kinds_of(arguments):
    kinds = [kind for kind in FAULTS if not arguments.only or kind.__name__ in arguments.only]
    if arguments.finish:
        return [kind for kind in kinds if not issubclass(kind, (Linked, chaos_surroundings.NamesHang))]
    return kinds


def judge(world, notes):
    command = [world.build / "bin" / "holdfast-sim", "judge", "--json", "--members", MEMBERS, *world.traces]
    for file in notes:
        command += ["--notes", file]
    return subprocess.run([str(part) for part in command], capture_output=True, text=True, check=False)


def replay(world):
    """What each member did, it does again, in its release.  The text of what it does otherwise; None: nothing."""
    for recording in world.recordings:
        program = world.makers[recording] / "bin" / "holdfast-sim"
        done = subprocess.run([program, "replay", recording], capture_output=True, text=True, check=False)
        if done.returncode != DONE:
            return f"{recording}: exit {done.returncode}\n{done.stdout}{done.stderr}"
    return None


def storm(world, arguments, report, first=()):
    """Runs faults and clients, then reads the log; returns the clients' notes, and a count of each fault.
    The kinds of `first` happen once before these."""
    clients = Clients(world)
    try:
        for member in ALL:
            world.start(member)
        rolled = upgrade_and_take_back(world) if world.older else []
        if arguments.finish:
            finish_upgrade(world)
        clients.start()
        faults = Storm(world, arguments.seed, arguments.gap, kinds_of(arguments))
        for kind in first:
            faults.run_once(kind)
        faults.run(arguments.seconds, report)
        wait_until_whole(world, clients)
        clients.end()
        clients.read_all()
        world.forget_unborn()
        return rolled + clients.notes, faults.counts
    finally:
        clients.kill()
        for around in world.surroundings.values():
            around.mend()
        for process in world.cluster.processes.values():
            process.send_signal(signal.SIGCONT)
        world.cluster.stop_all()
        world.close()


def progress(seconds):
    shown = [0.0]

    def report(elapsed, counts):
        if sys.stderr.isatty() and elapsed - shown[0] >= 1:
            shown[0] = elapsed
            print(f"\rchaos: {elapsed:.0f} of {seconds} s, {counts.total()} faults ", end="", file=sys.stderr, flush=True)
    return report


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", default="build/release")
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 32))
    parser.add_argument("--gap", type=float, default=3.0, help="seconds between faults, on average")
    parser.add_argument("--only", nargs="+", metavar="FAULT", choices=[kind.__name__ for kind in FAULTS],
                        help="no other faults than these, of: %(choices)s")
    parser.add_argument("--keep", metavar="DIR", help="a new folder for logs, traces and notes")
    parser.add_argument("--with", metavar="COMMIT", dest="older", help="an older release that runs beside this one")
    parser.add_argument("--finish", action="store_true", help="finish the upgrade first")
    arguments = parser.parse_args()
    if arguments.older and arguments.finish:
        parser.error("after --finish no older release can run; leave out --finish or --with")
    if not kinds_of(arguments):
        parser.error("--finish leaves out all faults that --only names")
    if arguments.seconds < 1 or arguments.gap <= 0:
        parser.error("--seconds and --gap must be greater than 0")
    for program in ("bin/holdfast", "bin/holdfastd", "bin/holdfast-sim", "test/chaos_client", "test/libchaos_preload.so"):
        if not (pathlib.Path(arguments.build) / program).exists():
            parser.error(f"{program} is missing in {arguments.build}; run ./dev chaos, which builds it")
    if arguments.keep and pathlib.Path(arguments.keep).exists():
        parser.error(f"{arguments.keep} already exists; name a new folder")
    # Whoever ends this ends the members and clients as well, also in the background, where SIGINT is ignored at first.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    random.seed(arguments.seed)
    try:
        older = releases.build(arguments.older) if arguments.older else None
    except releases.ReleaseError as error:
        sys.exit(f"chaos: {error}")
    except KeyboardInterrupt:
        sys.exit(f"chaos: ended while {arguments.older} was built; the next run goes on with that")
    folder = pathlib.Path(arguments.keep or tempfile.mkdtemp(prefix="holdfast-chaos-"))
    folder.mkdir(parents=True, exist_ok=True)
    print(f"chaos: seed {arguments.seed}, {arguments.seconds} s, in {folder}"
          f"{f', with {arguments.older}' if older else ''}", flush=True)
    world = World(arguments.build, folder, older)
    try:
        notes, counts = storm(world, arguments, progress(arguments.seconds))
    except ClusterError as error:
        sys.exit(f"chaos: {error}\nchaos: everything is in {folder}")
    except KeyboardInterrupt:
        sys.exit(f"chaos: ended before its time, and nothing was judged; everything is in {folder}")
    print("  " + ", ".join(f"{name} {count}" for name, count in sorted(counts.items())))
    print("  members logged: " + ", ".join(f"{event} {sum(world.said(i, event) for i in ALL)}" for event in EFFECTS))
    result = judge(world, [*notes, folder / "deeds.notes"])
    print(result.stdout[-6000:] + result.stderr)
    if result.returncode != DONE:
        sys.exit(f"chaos: the judges object or lack input (exit {result.returncode}); everything is in {folder}")
    if (otherwise := replay(world)) is not None:
        sys.exit(f"chaos: a life went otherwise when it was replayed; everything is in {folder}\n{otherwise}")
    by_older = sum(world.makers[recording] == older for recording in world.recordings)
    print(f"  {len(world.recordings)} lives of members replayed, step by step"
          f"{f', {by_older} of them by {arguments.older}' if older else ''}")
    if not arguments.keep:
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
