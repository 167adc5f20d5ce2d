"""The example kv of release 0.3.0 is upgraded under load, taken back, upgraded and finished."""

import itertools
import os
import re
import subprocess
import threading

import pytest

import releases
from warden_testing import MEMBERS, Wardens

PROJECT = """cmake_minimum_required(VERSION 3.25)
project(kv LANGUAGES CXX)
add_subdirectory(../.. holdfast EXCLUDE_FROM_ALL)
add_executable(kv ../../tools/examples/kv/main.cc)
target_link_libraries(kv PRIVATE holdfast::serve)
"""


def released_kv():
    """Builds only that program, without optimisation.  It is kept for the next run."""
    folder = releases.check_out("4c640f91", releases.ROOT) / "build/kv"
    folder.mkdir(parents=True, exist_ok=True)
    if not (folder / "build.ninja").exists():
        (folder / "CMakeLists.txt").write_text(PROJECT)
        releases.run(folder / "build.log", folder, "cmake", "-G", "Ninja", ".")
    releases.run(folder / "build.log", folder, "ninja", "-j", str(os.cpu_count()), "kv")
    return folder / "kv"


class Load(threading.Thread):
    """Puts new keys through one client, and keeps the answers."""

    def __init__(self, kv, name):
        super().__init__(name=name)
        self.kv, self.answers, self.stopping = kv, {}, threading.Event()
        self.start()

    def run(self):
        line = self.kv.line("submit", "--config", "w/client", "--deadline", "60s")
        pipe = subprocess.PIPE
        with subprocess.Popen(line, stdin=pipe, stdout=pipe, text=True, bufsize=1,
                              cwd=self.kv.folder) as client:
            for key in map(f"{self.name}-{{}}".format, itertools.count()):
                # The size makes snapshots due in each phase.
                client.stdin.write(f"put {key} {'x' * 50_000 if key.endswith('0') else key}\n")
                self.answers[key] = client.stdout.readline().strip()
                if self.stopping.wait(0.002):
                    return


@pytest.mark.long
@pytest.mark.real
def test_kv_is_upgraded_under_load(programs, tmp_path):
    old, new = released_kv(), programs.parent / "test/kv"
    kv = Wardens(programs, tmp_path)
    for member in MEMBERS:
        text = kv.config(member).read_text().replace("format = 4", "format = 3")
        kv.config(member).write_text(re.sub(r"\[(service|store)\]\n.*\n", "", text))
    kv.program = old
    loads = []
    try:
        kv.found()
        loads = [Load(kv, f"client{number}") for number in range(3)]

        def await_snapshot():
            before = kv.status(1)["service"]["snapshot"]
            kv.wait(lambda: kv.status(1)["service"]["snapshot"] > before, "a snapshot is written")

        await_snapshot()
        assert "format 4 has to wait for member 1" in kv.run("upgrade", "--finish")
        kv.program = new
        kv.roll()
        kv.run("service", "snapshot")
        for kv.program in (old, new):
            kv.roll()
        assert kv.run("submit", "delete client0-1") == "ok 0"
        assert "the service uses version 2" in kv.run("upgrade", "--finish")
        await_snapshot()
        assert kv.run("submit", "delete client0-2") == loads[0].answers["client0-2"]
        kv.roll()
        for load in loads:
            load.stopping.set()
            load.join()
        answers = {key: answer for load in loads for key, answer in load.answers.items()}
        assert all(answer.startswith("ok ") for answer in answers.values())
        del answers["client0-1"], answers["client0-2"]
        for member in MEMBERS:
            listed = kv.run("query", "list client", *kv.at(member)).splitlines()
            assert {key: f"ok {version}" for key, version in map(str.split, listed)} == answers
        print(f"{len(answers) + 2} commands, none failed")
    finally:
        for load in loads:
            load.stopping.set()
        kv.kill(*kv.processes)
