"""Faults of chaos.py in what surrounds a member: its disk, its name server, the reader of its log
lines, its clients, its operator.  None needs privileges.

Each one fails the run if it has no effect, or if the member stops answering under it.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable
from typing import Any

from chaos_fault import ALL, DISK_FULL, PATIENCE, ChaosError, Fault

READERS = 200
# Positions by which a log must grow to show that appends work: truncations take some as well.
PROGRESS = 20


def named_by(member: int) -> int:
    """The member that this one calls by a host name.  It calls the other one by number."""
    return member % len(ALL) + 1


class LogPipe:
    """The standard error of a member in all its lives: a FIFO that a thread copies to a file."""

    def __init__(self, fifo: pathlib.Path, file: pathlib.Path) -> None:
        os.mkfifo(fifo)
        self.fifo = fifo
        self._pipe = os.open(fifo, os.O_RDWR | os.O_NONBLOCK)
        self._file = open(file, "ab", buffering=0)
        self._lock = threading.Lock()
        self._blocked = self._closed = False
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        while not self._closed:
            if self._blocked:
                time.sleep(0.05)
            elif select.select([self._pipe], [], [], 0.2)[0]:
                self.copy()

    def copy(self) -> None:
        """Afterwards the file has all lines so far, unless the pipe is blocked."""
        with self._lock, contextlib.suppress(BlockingIOError):
            while not self._blocked and not self._closed:
                self._file.write(os.read(self._pipe, 1 << 16).replace(b"\0", b""))

    def block(self) -> None:
        """Stops reading, and fills the pipe to its last byte."""
        with self._lock:
            self._blocked = True
        for size in (select.PIPE_BUF, 1):
            with contextlib.suppress(BlockingIOError):
                while True:
                    os.write(self._pipe, bytes(size))

    def unblock(self) -> None:
        self._blocked = False
        self.copy()

    def close(self) -> None:
        self.unblock()
        self._closed = True
        self._thread.join()
        os.close(self._pipe)
        self._file.close()


class Surroundings:
    """Of one member: the switches of chaos_preload.cc, and the pipe of its log lines."""

    def __init__(self, folder: pathlib.Path, library: pathlib.Path, log: pathlib.Path) -> None:
        folder.mkdir()
        self.folder = folder
        self.log = LogPipe(folder / "stderr", log)
        # AddressSanitizer insists on being the first library, unless it is told otherwise.
        asan = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        self.environment = os.environ | {"LD_PRELOAD": str(library.resolve()), "ASAN_OPTIONS": asan,
                                         "HOLDFAST_CHAOS": str(folder.resolve())}

    def switch_on(self, fault: str) -> None:
        (self.folder / f"{fault}.hit").unlink(missing_ok=True)
        (self.folder / fault).touch()

    def switch_off(self, fault: str) -> None:
        (self.folder / fault).unlink(missing_ok=True)

    def has_hit(self, fault: str) -> bool:
        return (self.folder / f"{fault}.hit").exists()

    def mend(self) -> None:
        """So that the member can end after a run that failed."""
        for fault in ("hang", "low", "full", "names"):
            self.switch_off(fault)
        self.log.unblock()


class Surrounding(Fault):
    @property
    def around(self) -> Surroundings:
        return self.world.surroundings[self.member]

    def possible(self) -> bool:
        return self.status().get("status") == "VOTING"

    def page(self, path: str, member: int = 0) -> str:
        """Empty: the member does not answer."""
        port = self.world.ports[member or self.member][2]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with direct.open(f"http://127.0.0.1:{port}{path}", timeout=2) as answer:
                return answer.read().decode()
        except OSError:
            return ""

    def status(self, member: int = 0) -> dict[str, Any]:
        return json.loads(self.page("/status.json", member) or "{}")

    def learned(self) -> int:
        return self.status().get("learned") or 0

    def said(self, event: str) -> int:
        return self.world.said(self.member, event)

    def expect(self, condition: Callable[[], object], what: str) -> None:
        end = time.monotonic() + PATIENCE
        while not condition():
            if time.monotonic() > end or self.member in self.world.cluster.ended():
                raise ChaosError(f"{type(self).__name__}: expected within {PATIENCE} s that member "
                                 f"{self.member} {what}:\n"
                                 f"{self.world.cluster.last_lines(self.member, 20)}")
            time.sleep(0.05)


class DiskHangs(Surrounding):
    """Syncs do not return, often for longer than a member takes to report that."""
    lasts = (1.0, 12.0)

    def begin(self) -> None:
        self.around.switch_on("hang")

    def has_hit(self) -> bool:
        return self.around.has_hit("hang")

    def mend(self) -> None:
        self.expect(self.has_hit, "waits for its disk")
        self.expect(self.status, "answers while its disk hangs")
        self.around.switch_off("hang")


class DiskRunsLow(Surrounding):
    """Less is free than the member's reserve, and then there is space again."""

    def begin(self) -> None:
        self.around.switch_on("low")

    def is_low(self, value: int) -> bool:
        return bool(re.search(rf"^holdfast_disk_low{{.*}} {value}$", self.page("/metrics"), re.M))

    def mend(self) -> None:
        self.expect(lambda: self.is_low(1), "notices that its disk is nearly full")
        self.around.switch_off("low")
        self.expect(lambda: self.is_low(0), "notices that its disk has space again")


class DiskRunsOut(Surrounding):
    """Nothing is free: the member ends at its next write, and starts again once there is space."""
    lasts = (0.1, 2.0)
    may_end = True

    def begin(self) -> None:
        self.world.note(self.member, "disk")
        self.around.switch_on("full")

    def has_hit(self) -> bool:
        return self.world.cluster.processes[self.member].poll() is not None

    def mend(self) -> None:
        self.world.await_failure(self.member, (DISK_FULL,))
        self.around.switch_off("full")
        self.world.start(self.member)


class NamesHang(Surrounding):
    """The member has to call both others again, and the look-up of one's name does not return."""

    def begin(self) -> None:
        self.around.switch_on("names")
        self.world.links.reset(self.world.links.of(self.member, incoming=False))

    def has_hit(self) -> bool:
        other = named_by(named_by(self.member))
        return self.around.has_hit("names") and bool(
            re.search(rf'^holdfast_link_up{{.*to="{other}".*}} 1$', self.page("/metrics"), re.M))

    def mend(self) -> None:
        self.expect(self.has_hit, "waits for a name, and reaches the member that needs none")
        self.around.switch_off("names")


class LogBlocks(Surrounding):
    """Nothing reads the member's log lines, and their pipe is full."""

    def make_it_speak(self) -> None:
        self.world.cluster.processes[self.member].send_signal(signal.SIGHUP)
        # By its second answer it has handled the signal.
        for _ in range(2):
            self.expect(self.status, "answers, whatever becomes of its log lines")

    def begin(self) -> None:
        self.before = self.said("lines_lost")
        self.around.log.block()
        self.make_it_speak()

    def has_told(self) -> bool:
        self.make_it_speak()
        return self.said("lines_lost") > self.before

    def mend(self) -> None:
        self.make_it_speak()
        self.around.log.unblock()
        self.expect(self.has_told, "reports the lines that it dropped")


class ManyReaders(Surrounding):
    """Readers follow the log at one member, which is then asked to coordinate."""
    lasts = (2.0, 6.0)

    def begin(self) -> None:
        self.output = self.around.folder / "readers"
        with open(self.output, "wb") as output:
            self.readers = subprocess.Popen(
                [self.world.build / "test" / "chaos_client", "--role", "follow",
                 "--config", self.world.cluster.client_config, "--member", str(self.member),
                 "--followers", str(READERS), "--pause", "200ms", "--deadline", "10s"],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.world.others.append(self.readers)
        self.learned_then = 0

    def has_hit(self) -> bool:
        if self.readers.poll() is not None:
            return True
        if "all follow" not in self.output.read_text():
            return False
        if not self.learned_then:
            # It may be refused: another fault is under way.
            self.world.cluster.call("hand-over", "--to", self.member, "--deadline", "2s")
            self.learned_then = self.learned()
        return self.learned_then > 0 and self.learned() > self.learned_then + PROGRESS

    def mend(self) -> None:
        self.expect(self.has_hit, f"serves {READERS} readers while appends go on")
        self.readers.terminate()
        if self.readers.wait(PATIENCE) != 0:
            raise ChaosError(f"the readers of member {self.member} ended with "
                             f"{self.readers.returncode}:\n{self.output.read_text()}")
        self.world.others.remove(self.readers)


class OlderCopy(Surrounding):
    """A snapshot of the member's directory is put back.  The others remember that the member knew
    more, so it must recover as after a lost disk."""
    lasts = (1.0, 3.0)
    alone = True

    def is_whole(self) -> bool:
        rows = [self.status(member) for member in ALL]
        return all(row.get("status") == "VOTING" and row["connected"] == len(ALL) - 1
                   for row in rows)

    def possible(self) -> bool:
        return self.is_whole()

    def begin(self) -> None:
        self.copy = self.around.folder / "copy"
        process = self.world.cluster.processes[self.member]
        process.send_signal(signal.SIGSTOP)
        # Returns when all its threads stand still.
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        shutil.copytree(self.world.cluster.data(self.member), self.copy,
                        ignore=shutil.ignore_patterns("ballast"))
        process.send_signal(signal.SIGCONT)

    def let_it_vote(self) -> None:
        self.expect(self.is_whole, "and the others vote, and are connected")
        before = max(self.status(member).get("end") or 0 for member in ALL)
        self.expect(lambda: self.learned() > before + PROGRESS, "takes part in appends")

    def mend(self) -> None:
        # Members tell each other twice a second how far they have voted, by clocks that may run at
        # half speed.
        self.let_it_vote()
        time.sleep(1.5)
        self.let_it_vote()
        self.expect(self.status, "answers")
        incarnation = self.status()["incarnation"]
        self.world.end(self.member, signal.SIGKILL)
        data = self.world.cluster.data(self.member)
        shutil.rmtree(data)
        shutil.move(self.copy, data)
        self.world.note(self.member, "wipe")
        # On a busy machine the others may need longer to answer than a member waits by default.
        config = self.world.cluster.config(self.member)
        usual = config.read_text()
        config.write_text(f'{usual}\n[tunables]\nwitness_deadline = "60s"\n')
        self.world.start(self.member)
        self.expect(lambda: self.status().get("incarnation", 0) > incarnation,
                    "notices that its directory is an older copy")
        config.write_text(usual)


FAULTS = [DiskHangs, DiskRunsLow, DiskRunsOut, NamesHang, LogBlocks, ManyReaders, OlderCopy]
