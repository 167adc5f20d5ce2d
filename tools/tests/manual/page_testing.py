"""Types the commands of a page of the manual into one bash, and compares what they print."""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import ports
import unpacked

ROOT = pathlib.Path(__file__).resolve().parents[3]
TIMEOUT = 180  # seconds for one command: for a busy machine
# Commands that change nothing.  A reader repeats them until the cluster has come that far.
REPEATABLE = re.compile(r"cat |holdfast (status|doctor|read|member list|\w+ show)\b")
# Bash reports a killed job in the output of whichever command comes next.
KILLED_JOB = re.compile(r"^bash: .*\d+ Killed .*\n", re.M)
# The ports that pages use: those of up to four machines, for members, clients, HTTP and gRPC.
PORTS = [7001 + 100 * kind + machine for kind in range(4) for machine in range(4)]
PORT = re.compile(rf"\b(?:{'|'.join(map(str, PORTS))})\b")
# A page writes PID3 for the process of member 3, which the reader takes from apply's output.
PID = re.compile(r"\bPID(\d)\b")
FLOCK = struct.Struct("hhqqi4x")


def check(condition, what):
    if not condition:
        sys.exit(f"FAILED: {what}")


def blocks_of(text):
    """Each fenced block, as the line of prose before it, its language and its content."""
    return re.findall(r"^([^\n]*)\n\n```(\w*)\n(.*?)^```$", text, re.S | re.M)


def commands_of(block):
    """Pairs of a command, without its prompt, and the output that the page shows."""
    parts = re.split(r"^(?:\$|\w+#) ((?:.*\\\n)*.*)\n", block, flags=re.M)
    check(parts[0] == "", f"the block begins with a prompt: {block}")
    return list(zip(parts[1::2], parts[2::2]))


def check_excerpt(block, file):
    """The lines of the block are in this file of the repository; `// ...` marks a gap."""
    source = iter(line.strip() for line in (ROOT / file).read_text().splitlines())
    for line in map(str.strip, block.splitlines()):
        check(line == "// ..." or line in source, f"{file} has this line, in order: {line}")


def shows(shown, printed):
    """Whether a page's output describes the printed one.

    `...` is any text, and the width of columns is free.  If the page shows no output, any will do.
    """
    if not shown:
        return True
    first, *others = re.sub(" +", " ", shown.strip()).split("...")
    rest = re.sub(" +", " ", printed.strip())
    if not others or not rest.startswith(first):
        return rest == first
    rest = rest[len(first):]
    # A regular expression with many gaps would need hours to find that it does not match.
    for piece in others[:-1]:
        if (at := rest.find(piece)) < 0:
            return False
        rest = rest[at + len(piece):]
    return rest.endswith(others[-1])


def holder_of(lock: pathlib.Path) -> int:
    """The process that has the store with this lock file open, or 0."""
    with contextlib.suppress(FileNotFoundError), open(lock) as file:
        kind, *_, pid = FLOCK.unpack(
            fcntl.fcntl(file, fcntl.F_GETLK, FLOCK.pack(fcntl.F_WRLCK, 0, 0, 0, 0)))
        return 0 if kind == fcntl.F_UNLCK else int(pid)
    return 0


def end_members(folder: pathlib.Path) -> None:
    """Kills the members whose data is in this folder.  Those of apply are no jobs of a shell."""
    for below, _, files in os.walk(folder):
        if "LOCK" in files and (pid := holder_of(pathlib.Path(below, "LOCK"))):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


class Shell:
    """A bash in a folder that looks like the root of a built repository."""

    def __init__(self, programs, folder):
        self.folder = folder
        self.pids = {}
        self.shift = ports.free_block([port - PORTS[0] for port in PORTS]) - PORTS[0]
        (folder / "build/release").mkdir(parents=True)
        (folder / "build/release/bin").symlink_to(pathlib.Path(programs).resolve())
        (folder / "real").symlink_to(ROOT / "real")
        self.bash = subprocess.Popen(
            ["bash", "--norc"], cwd=folder, stdin=subprocess.PIPE, text=True,
            env={"PATH": f"{unpacked.PATH}:/usr/bin:/bin", "TMPDIR": str(folder)},
            start_new_session=True)

    def on_free_ports(self, text):
        return PORT.sub(lambda port: str(int(port[0]) + self.shift), text)

    def run(self, command):
        """The exit code, and what the command printed."""
        output, code = self.folder / "output", self.folder / "code"
        for file in (output, code):
            file.unlink(missing_ok=True)
        self.bash.stdin.write(f"{{ {self.on_free_ports(command)}\n}} </dev/null >{output} 2>&1\n"
                              f"echo $? >{code}.new; mv {code}.new {code}\n")
        self.bash.stdin.flush()
        end = time.monotonic() + TIMEOUT
        while not code.exists():
            if self.bash.poll() is not None or time.monotonic() > end:
                self.fail(f"this command ends: {command}")
            time.sleep(0.01)
        return int(code.read_text()), KILLED_JOB.sub("", output.read_text())

    def must(self, command, shown=""):
        """Runs a command that has to succeed, and to print what the page shows."""
        end = time.monotonic() + TIMEOUT
        while True:
            code, printed = self.run(command)
            if code == 0 and shows(self.on_free_ports(shown), printed):
                return printed
            if not REPEATABLE.match(command) or time.monotonic() > end:
                self.fail(f"$ {command}\nexit code {code}\n--- the page shows\n{shown}"
                          f"--- it printed\n{printed}")
            time.sleep(0.1)

    def type(self, command, shown):
        """Like must(), for a page that tells its reader to fill in process ids."""
        command = PID.sub(lambda name: self.pids[name[1]], command)
        printed = self.must(command, PID.sub("...", shown))
        if named := re.search(r"kill( PID\d)+", shown):
            found = re.search(r"kill ([\d ]+)", printed)[1].split()
            self.pids = dict(zip(PID.findall(named[0]), found, strict=True))

    def save(self, name, text):
        here = pathlib.Path(self.must("pwd").strip())
        (here / name).write_text(self.on_free_ports(text))

    def fail(self, what):
        for log in sorted([*self.folder.glob("*.log"), *self.folder.glob("tmp.*/*.log")]):
            print(f"--- {log.name}\n{log.read_text()[-2000:]}")
        check(False, what)


@contextlib.contextmanager
def new_shell(programs):
    with tempfile.TemporaryDirectory(prefix="holdfast-manual-") as folder:
        shell = Shell(programs, pathlib.Path(folder))
        try:
            yield shell
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.bash.pid, signal.SIGKILL)
            shell.bash.wait()
            end_members(shell.folder)


@contextlib.contextmanager
def installed_shell(build: pathlib.Path, compiler: str) -> Iterator[Shell]:
    """A shell in which CMake finds an installation of this build."""
    with tempfile.TemporaryDirectory(prefix="holdfast-installed-") as prefix:
        subprocess.run(["cmake", "--install", build, "--component", "dev", "--prefix", prefix],
                       stdout=subprocess.DEVNULL, check=True)
        with new_shell(build / "bin") as shell:
            # The system's own CMake may be too old.
            path = f"{build}/bin:{os.path.dirname(shutil.which('cmake') or '')}:$PATH"
            shell.must(f"export CMAKE_PREFIX_PATH={prefix} CXX={compiler} PATH={path}")
            yield shell
