"""Machines for tests and benchmarks: each has its own files, address, processes and systemd.

They are namespaces on this machine, on a network that leads nowhere else. That takes root.
"""

import contextlib
import os
import pathlib
import pty
import re
import select
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

import systemd_apart

PATIENCE = 120  # seconds: for a busy machine
SKIPPED = 77  # SKIP_RETURN_CODE of ctest
_APART = "HOLDFAST_MACHINES_APART"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
USER = "ops"  # an ordinary user who may use sudo

# The kernel's settings are shared with this machine, so they are read-only.
_BOOT = """set -e
cd "$0"
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
ln -s pts/ptmx dev/ptmx
pivot_root . mnt
umount -l /mnt
exec env -i container=holdfast SYSTEMD_PROC_CMDLINE=systemd.unified_cgroup_hierarchy=1 \
  /lib/systemd/systemd --system --unit=multi-user.target
"""


def _call(*command: object) -> None:
    subprocess.run([str(part) for part in command], check=True)


def why_not() -> str:
    """Why there can be no machines here, or nothing."""
    if os.geteuid() != 0:
        return "not root"
    probe = (
        "ip link add type bridge && ip link add type veth && mount -t tmpfs t /mnt && cd /mnt"
        " && mkdir a b c && mount -t overlay o -o lowerdir=/,upperdir=a,workdir=b c"
    )
    done = subprocess.run(
        ["unshare", "--mount", "--net", "sh", "-c", probe], capture_output=True, text=True
    )
    return f"no namespaces: {done.stderr.strip()}" if done.returncode else systemd_apart.why_not()


def go_apart(*namespaces: str) -> None:
    """Starts this program again in namespaces that end with it; they are flags of unshare."""
    if _APART not in os.environ:
        os.environ[_APART] = " ".join(namespaces)
        sys.stdout.flush()
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv])


def bare_debian(folder: pathlib.Path) -> pathlib.Path:
    """The least of Debian 12, in `folder`; made unless it is there."""
    if not folder.exists():
        _call("unshare", "--mount", "debootstrap", "--variant=minbase", "bookworm", folder)
    return folder.resolve()


@contextlib.contextmanager
def in_memory() -> Iterator[pathlib.Path]:
    """A folder that goes away with all that is mounted below it."""
    with tempfile.TemporaryDirectory(prefix="holdfast-machines-") as folder:
        _call("mount", "-t", "tmpfs", "tmpfs", folder)
        try:
            yield pathlib.Path(folder)
        finally:
            _call("umount", "--lazy", folder)


def overlay(base: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """A view of `base` whose changes are kept in `folder`."""
    for part in ("upper", "work", "root"):
        (folder / part).mkdir(parents=True)
    layers = f"lowerdir={base},upperdir={folder}/upper,workdir={folder}/work"
    _call("mount", "-t", "overlay", "overlay", "-o", layers, folder / "root")
    return folder / "root"


def at_terminal(command: Sequence[str], answer: str) -> tuple[int, str]:
    """The exit code, and the lines that stay on the screen."""
    keyboard, terminal = pty.openpty()
    process = subprocess.Popen(command, env={"PATH": PATH}, stdin=terminal, stdout=terminal,
                               stderr=terminal)
    os.close(terminal)
    screen = b""
    try:
        # Reading fails when the last process has closed the terminal.
        with contextlib.suppress(OSError):
            while select.select([keyboard], [], [], 5 * PATIENCE)[0]:
                screen += os.read(keyboard, 65536)
                if screen.endswith(b"[y/N] "):
                    os.write(keyboard, f"{answer}\n".encode())
        lines = re.sub(r"\x1b\[[\d;]*[mK]", "", screen.decode(errors="replace")).split("\r\n")
        return process.wait(PATIENCE), "\n".join(line.split("\r")[-1] for line in lines)
    finally:
        process.kill()
        os.close(keyboard)


class Machine:
    """Its / is `base` with the machine's own changes, which are kept in memory."""

    def __init__(self, name: str, base: pathlib.Path, folder: pathlib.Path) -> None:
        self.name = name
        self.root = overlay(base, folder)
        # Only what a test starts runs, also if `base` is a machine with services of its own.
        for units in ("etc/systemd/system", "lib/systemd/system"):
            for kind in ("*.wants", "*.requires", "../system-generators"):
                for wanted in list(self.path(units).glob(kind)):
                    shutil.rmtree(wanted)
        self.path("usr/sbin/policy-rc.d").unlink(missing_ok=True)
        self.write("etc/hostname", f"{name}\n")
        self.write("etc/machine-id", f"{os.urandom(16).hex()}\n")
        self.write(
            "etc/systemd/system/service.d/log.conf",
            "[Service]\nStandardOutput=append:/var/log/services\nStandardError=inherit\n",
        )
        self._group = systemd_apart.cgroup2() / f"holdfast-{os.getpid()}-{name}"
        self._process: subprocess.Popen[bytes] | None = None

    def path(self, path: str) -> pathlib.Path:
        return self.root / path.lstrip("/")

    def write(self, path: str, text: str) -> None:
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        # A link would lead out of the machine.
        if self.path(path).is_symlink():
            self.path(path).unlink()
        self.path(path).write_text(text)

    def log(self) -> str:
        """What its services have written."""
        file = self.path("var/log/services")
        return file.read_text(errors="replace") if file.exists() else ""

    def boot(self, address: str) -> None:
        self._group.mkdir()
        apart = "--pid --fork --kill-child --mount --cgroup --uts --ipc --net".split()
        self._process = subprocess.Popen(
            ["sh", "-c", 'echo $$ > "$0"/cgroup.procs && exec "$@"', self._group]
            + ["setpriv", "--pdeathsig=KILL", "unshare", *apart, "sh", "-c", _BOOT, self.root],
            stdin=subprocess.DEVNULL,
        )
        end = time.monotonic() + PATIENCE
        while self._first_program() != "systemd" or self.run("systemctl start basic.target")[0]:
            if time.monotonic() > end or self._process.poll() is not None:
                raise TimeoutError(f"systemd does not come up on {self.name}")
            time.sleep(0.05)
        pid = self._process.pid
        peer = ("peer", "name", "eth0", "netns", pid)
        _call("ip", "link", "add", self.name, "up", "master", "switch", "type", "veth", *peer)
        setup = f"ip address add {address}/24 dev eth0 && ip link set eth0 up && ip link set lo up"
        _call("nsenter", "--net", f"--target={pid}", "sh", "-c", setup)

    def _first_pid(self) -> str:
        assert self._process is not None, f"{self.name} is off"
        pid = self._process.pid
        return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().strip()

    def _first_program(self) -> str:
        pid = self._first_pid()
        return pathlib.Path(f"/proc/{pid}/comm").read_text().strip() if pid else ""

    def command(self, line: str, user: str = "root") -> list[str]:
        """The command that runs the line in a shell of that user there, in the user's home."""
        home = "/root" if user == "root" else f"/home/{user}"
        return ["nsenter", "--all", f"--target={self._first_pid()}",
                "setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups",
                "env", "-i", f"--chdir={'/srv' if user == 'root' else home}", f"PATH={PATH}",
                f"HOME={home}", f"USER={user}", "DEBIAN_FRONTEND=noninteractive",
                "bash", "-o", "pipefail", "-ec", line]

    def run(self, line: str, user: str = "root", answer: str = "") -> tuple[int, str]:
        """The exit code, and what the line printed.  Root works in /srv.

        With an answer, it runs at a terminal, where each question gets that answer.
        """
        if answer:
            return at_terminal(self.command(line, user), answer)
        done = subprocess.run(self.command(line, user), env={"PATH": PATH},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace",
                              timeout=5 * PATIENCE)
        return done.returncode, done.stdout

    def must(self, line: str, user: str = "root", answer: str = "") -> str:
        """What it printed; the program ends if it fails."""
        code, output = self.run(line, user, answer)
        if code != 0:
            sys.exit(f"FAILED: {user}@{self.name}: {line}\nexit {code}\n{output}\n"
                     f"{self.log()[-3000:]}")
        return output

    def power_off(self) -> None:
        if self._process is None:
            return
        self._process.kill()
        self._process.wait()
        self._process = None
        end = time.monotonic() + PATIENCE
        while "populated 1" in (self._group / "cgroup.events").read_text():
            if time.monotonic() > end:
                raise TimeoutError(f"the processes of {self.name} do not end")
            time.sleep(0.02)
        for folder, _, _ in os.walk(self._group, topdown=False):
            os.rmdir(folder)


def let_in_by_ssh(admin: Machine, machines: Sequence[Machine], user: str = USER) -> None:
    """Lets the user on `admin` log in to these machines, and nobody else."""
    for machine in {admin, *machines}:
        machine.must(f"id {USER} || useradd --create-home --shell /bin/bash {USER}")
        machine.write(f"etc/sudoers.d/{USER}", f"{USER} ALL=(ALL) NOPASSWD: ALL\n")
        # The keys and start-up files of this machine's root have nothing to do there.
        machine.must("chmod 700 /root; rm -rf /root/.ssh /root/.bashrc")
        machine.must("rm -rf ~/.ssh; mkdir -m 700 ~/.ssh", user)
    admin.must("ssh-keygen -qt ed25519 -N '' -f ~/.ssh/id_ed25519\n"
               "printf 'StrictHostKeyChecking accept-new\\nLogLevel error\\n' >~/.ssh/config", user)
    key = admin.must("cat ~/.ssh/id_ed25519.pub", user)
    no_root = "" if user == "root" else "-w"
    for machine in machines:
        machine.must(f"echo {shlex.quote(key)} >~/.ssh/authorized_keys", user)
        machine.must("! systemctl is-active dropbear || systemctl stop dropbear\n"
                     "rm -rf /etc/dropbear; mkdir /etc/dropbear\n"
                     "systemd-run --quiet --collect --unit=dropbear -p KillMode=process "
                     f"dropbear -F -R -s {no_root}\n"
                     "until ss -Hltn sport 22 | grep -q .; do sleep 0.05; done")


def address_of(index: int) -> str:
    """Of the range that is set aside for examples."""
    return f"192.0.2.{index + 1}"


@contextlib.contextmanager
def network(names: Sequence[str], base: pathlib.Path) -> Iterator[dict[str, Machine]]:
    """Machines that run and know each other by name."""
    assert os.environ.get(_APART) == "--mount --net", "call go_apart() first"
    hosts = "".join(f"{address_of(index)} {name}\n" for index, name in enumerate(names))
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(in_memory())
        _call("ip", "link", "add", "switch", "up", "type", "bridge")
        stack.callback(_call, "ip", "link", "delete", "switch")
        machines = {name: Machine(name, base, folder / name) for name in names}
        for index, machine in enumerate(machines.values()):
            machine.write("etc/hosts", f"127.0.0.1 localhost\n{hosts}")
            machine.write("etc/resolv.conf", "")
            # No look-up leaves the machine.
            machine.write("etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n")
            stack.callback(machine.power_off)
            machine.boot(address_of(index))
        yield machines
