"""What the disk and the processors did while something was measured."""

import os
import pathlib
import threading
import time

TICKS = os.sysconf("SC_CLK_TCK")
PAGE_MB = os.sysconf("SC_PAGE_SIZE") / 1e6
# Often enough to meet a stall of a tenth of a second, too seldom to be one.
PROBE_EVERY = 0.05


def device_counts(folder):
    """Bytes written to the device, and its flushes, by anybody.  What the kernel counts for a process are whole folios, which
    may be large; and not every system counts its syncs, nor does each end in a flush of its own."""
    device = folder.stat().st_dev
    for line in pathlib.Path("/proc/diskstats").read_text().splitlines():
        fields = line.split()
        if (int(fields[0]), int(fields[1])) == (os.major(device), os.minor(device)):
            return int(fields[9]) * 512, int(fields[18])
    return 0, 0


def busy_seconds():
    fields = [int(field) for field in pathlib.Path("/proc/stat").read_text().splitlines()[0].split()[1:]]
    return (sum(fields) - fields[3] - fields[4]) / TICKS


def reclaimed_mb():
    """Of the page cache, by somebody who asked the kernel for it although there was memory left."""
    for line in pathlib.Path("/proc/vmstat").read_text().splitlines():
        name, _, count = line.partition(" ")
        if name == "pgsteal_proactive":
            return int(count) * PAGE_MB
    return 0


class Watch:
    """Syncs 4 KiB of a file of its own in `folder` now and then, from its making until told(): whoever else syncs there waits
    as long.  What the disk makes wait is so told apart from what a program does.  Notes also how much memory the machine
    took back, which stalls the disk of a virtual machine."""

    def __init__(self, folder):
        self._folder = folder
        self._seconds = []
        self._reclaimed = reclaimed_mb()
        self._error = None
        self._ended = threading.Event()
        self._began = time.monotonic()
        self._busy = busy_seconds()
        self._written, _ = device_counts(folder)
        self._thread = threading.Thread(target=self._probe, daemon=True)
        self._thread.start()

    def _probe(self):
        path = self._folder / "probe"
        try:
            with open(path, "wb", buffering=0) as file:
                # The first at once: there is always one to tell of.
                while True:
                    began = time.monotonic()
                    os.pwrite(file.fileno(), b"x" * 4096, 0)
                    os.fdatasync(file.fileno())
                    self._seconds.append(time.monotonic() - began)
                    if self._ended.wait(PROBE_EVERY):
                        break
            path.unlink()
        except OSError as error:
            self._error = OSError(error.errno, error.strerror, str(path))

    def told(self):
        """A line for people.  Raises what ended the syncs early, if anything did."""
        self._ended.set()
        self._thread.join()
        if self._error:
            raise self._error
        lasted = time.monotonic() - self._began
        written, _ = device_counts(self._folder)
        waits = sorted(self._seconds)
        return (f"the machine: p99 of a sync {1000 * waits[len(waits) * 99 // 100]:.1f} ms, "
                f"disk {(written - self._written) / lasted / 1e6:.0f} MB/s, "
                f"{(busy_seconds() - self._busy) / lasted:.1f} processors busy, "
                f"{reclaimed_mb() - self._reclaimed:.0f} MB of cache taken back")
