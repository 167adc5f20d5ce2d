"""Stands in for systemctl, for units holdfastd@NAME of the machine whose /etc is HOLDFAST_ETC.

It keeps its state, and a list of the calls that change something, in the folder `run` there."""

import contextlib
import os
import pathlib
import re
import select
import signal
import socket
import subprocess
import sys

ETC = pathlib.Path(os.environ["HOLDFAST_ETC"])
RUN = ETC / "run"


def pid_of(unit: str) -> int | None:
    try:
        pid = int((RUN / f"{unit}.pid").read_text())
        return pid if str(ETC) in pathlib.Path(f"/proc/{pid}/cmdline").read_text() else None
    except OSError:
        return None


def stop(unit: str) -> None:
    if pid := pid_of(unit):
        handle = os.pidfd_open(pid)
        signal.pidfd_send_signal(handle, signal.SIGTERM)
        select.select([handle], [], [])


def start(unit: str) -> None:
    """Waits until the member says that it is ready, as for a unit with Type=notify."""
    line = "holdfastd --config /etc/holdfast/%i.toml"
    for file in sorted(ETC.glob(f"systemd/system/{unit}.service.d/*.conf")):
        line = [line, *re.findall(r"(?m)^ExecStart=(.+)", file.read_text())][-1]
    words = line.replace("/etc/", f"{ETC}/").replace("%i", unit.split("@")[1]).split()
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notes:
        notes.bind("")
        notes.settimeout(0.05)
        address = "@" + notes.getsockname()[1:].decode()
        with (RUN / f"{unit}.log").open("a") as log:
            member = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                      env={**os.environ, "NOTIFY_SOCKET": address})
        (RUN / f"{unit}.pid").write_text(str(member.pid))
        while member.poll() is None:
            with contextlib.suppress(TimeoutError):
                if b"READY=1" in notes.recv(4096):
                    return
    sys.exit(f"Job for {unit}.service failed")


def main(verb: str, *words: str) -> None:
    RUN.mkdir(exist_ok=True)
    if verb == "daemon-reload":
        return
    unit = words[-1]
    enabled = RUN / f"{unit}.enabled"
    if verb == "is-enabled":
        sys.exit(0 if enabled.exists() else 1)
    if verb == "enable":
        return enabled.touch()
    if (RUN / "fails").exists():
        sys.exit("Failed to connect to bus")
    with (RUN / "calls").open("a") as calls:
        print(verb, unit, file=calls)
    if verb == "reload":
        return os.kill(pid_of(unit) or sys.exit(f"{unit} is not active"), signal.SIGHUP)
    stop(unit)
    if verb == "disable":
        return enabled.unlink(missing_ok=True)
    assert verb == "restart", verb
    start(unit)


if __name__ == "__main__":
    main(*sys.argv[1:])
