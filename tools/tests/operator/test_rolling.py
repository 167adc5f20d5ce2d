"""A cluster of the previous release is upgraded under load, while its old clients keep working.

HOLDFAST_PREVIOUS may name the folder with the programs of that release; otherwise they are built.
If that folder is the `bin` of a build, a C++ client is compiled with its libraries too.
"""

import json
import os
import subprocess
import threading

import pytest

import ports
import releases
from cluster import Cluster
from cluster_testing import ALL, DONE, PATIENCE, check, the_coordinator, votes, wait_until

pytestmark = [pytest.mark.night("rolling"), pytest.mark.real]

WAIT = ("--deadline", f"{PATIENCE}s")
# What the changelog asks for before the first member is upgraded, if a cluster has no roles.
FIRST_ROLES = (("set", "administer", "*"), ("add", "append", "shop"), ("add", "read", "shop"),
               ("set", "administer", "orders client"))


@pytest.fixture
def previous():
    return releases.previous_programs()


def cpp_client(build, folder):
    """The example copy_lines of the previous release."""
    [source] = releases.previous_files("tools/examples/copy_lines.cc").values()
    libraries = [next(build.rglob(f"libholdfast_{name}.a"))
                 for name in ("real_calls", "real_wire", "calls", "link", "text", "model", "env")]
    subprocess.run(["g++", "-std=c++20", "-isystem", build / "api/include", "-x", "c++", "-", "-x",
                    "none", *libraries, "-lprotobuf-lite", "-lssl", "-lcrypto", "-o",
                    folder / "copy_lines"], input=source, text=True, check=True)
    return folder / "copy_lines"


class Orders(Cluster):
    """The files of `new-cluster`.  `programs` stays the previous release, as on a client's host."""

    def config(self, member):
        return self.folder / f"orders/member{member}/orders-{member}.toml"

    @property
    def client_config(self):
        return self.folder / "orders/client"

    def must(self, *arguments, programs=None):
        done = subprocess.run([(programs or self.programs) / "holdfast", *map(str, arguments)],
                              cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, env=os.environ | {"HOLDFAST_CONFIG": "orders/client"})
        check(done.returncode == DONE, f"holdfast {arguments[0]} works", self, done)
        return done.stdout

    def found(self, has_roles):
        port = ports.free_block([100 * kind + member for kind in range(3) for member in range(3)])
        self.must("new-cluster", *3 * ["127.0.0.1"], "--name", "orders", "--tls", "--port", port,
                  "--data", self.folder, *(["--client", "shop:read,append"] if has_roles else []))
        if not has_roles:
            self.must("new-client", "orders", "shop")
        for member in ALL:
            self.must("init", "--config", self.config(member))
        self.start_all()
        wait_until(lambda: votes(self), "all members vote", self)


class Writer:
    """One process that appends numbered lines, and that ends at its first failure."""

    def __init__(self, name, command, folder):
        self.name, self.lines, self.ending = name, [], threading.Event()
        self.errors = folder / f"{name}.errors"
        with self.errors.open("w") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stderr=errors,
                                            stdout=subprocess.DEVNULL, bufsize=0)
        self.feeder = threading.Thread(target=self.feed)
        self.feeder.start()

    def feed(self):
        with self.process.stdin as pipe:
            while not self.ending.wait(0.005) and self.process.poll() is None:
                self.lines.append(f"{self.name} {len(self.lines)}")
                pipe.write(f"{self.lines[-1]}\n".encode())

    def end(self):
        self.ending.set()
        self.feeder.join()
        assert self.process.wait(2 * PATIENCE) == DONE, self.errors.read_text()


class Load:
    """Writers and a reader of the previous release, all with the certificate of `shop`."""

    def __init__(self, cluster):
        self.cluster, self.seen = cluster, cluster.folder / "tail"
        config = cluster.folder / "orders/client-shop/orders-client.toml"
        self.shop = ("--config", config, *WAIT)
        append = [cluster.programs / "holdfast", "append", *self.shop]
        commands = {"single": append, "stream": [*append, "--in-flight", "64"]}
        if (cluster.programs.parent / "api/include").exists():
            commands["library"] = [cpp_client(cluster.programs.parent, cluster.folder), config]
        self.writers = [Writer(name, line, cluster.folder) for name, line in commands.items()]
        with self.seen.open("w") as seen:
            self.reader = subprocess.Popen([cluster.programs / "holdfast", "tail", "--from", "0",
                                            "--json", *self.shop], stdout=seen)
        self.calls = []

    def goes_on(self):
        """A new process appends, and the reader gets later lines of every writer."""
        self.calls.append(f"call {len(self.calls)}")
        self.cluster.must("append", self.calls[-1], *self.shop)
        wanted = [f'"{writer.name} {len(writer.lines) + 100}"' for writer in self.writers]

        def has_come():
            for writer in self.writers:
                check(writer.process.poll() is None, writer.errors.read_text(), self.cluster)
            check(self.reader.poll() is None, "the reader goes on", self.cluster)
            seen = self.seen.read_text()
            return all(line in seen for line in wanted)
        wait_until(has_come, "the load goes on", self.cluster)

    def end(self):
        """All entries that were appended."""
        for writer in self.writers:
            writer.end()
        return self.calls + [line for writer in self.writers for line in writer.lines]

    def kill(self):
        for process in (self.reader, *(writer.process for writer in self.writers)):
            process.kill()
            process.wait()


def roll(cluster, programs, load):
    coordinator = the_coordinator(cluster)
    for member in sorted(ALL, key=lambda member: member == coordinator):
        subprocess.run([programs / "holdfastd", "--check", "--config", cluster.config(member)],
                       check=True)
        check(cluster.stop(member) == DONE, f"member {member} ends well", cluster)
        cluster.start(member, programs=programs)
        wait_until(lambda: votes(cluster), "all members vote", cluster)
        load.goes_on()


def rows_of(text):
    return [(row["position"], row["text"]) for row in map(json.loads, text.splitlines())]


@pytest.mark.parametrize("has_roles", [True, False], ids=["with_roles", "without_roles"])
def test_no_append_fails(programs, previous, tmp_path, request, has_roles):
    cluster = Orders(previous, tmp_path)
    request.addfinalizer(cluster.kill_all)
    cluster.found(has_roles)
    load = Load(cluster)
    request.addfinalizer(load.kill)
    load.goes_on()
    for step in () if has_roles else FIRST_ROLES:
        cluster.must("roles", *step, *WAIT)
    # Until the finish, the way back is open.
    for release in (programs, previous, programs):
        roll(cluster, release, load)
    cluster.must("upgrade", "--finish", *WAIT, programs=programs)
    load.goes_on()
    roll(cluster, programs, load)

    appended = load.end()
    log = rows_of(cluster.must("read", "--json", *load.shop))
    assert sorted(text for _, text in log) == sorted(appended)
    for member in ALL:
        assert rows_of(cluster.must("read", "--json", "--member", member, *load.shop,
                                    programs=programs)) == log
    wait_until(lambda: load.seen.read_text().count("\n") >= len(log), "the reader has all", cluster)
    assert rows_of(load.seen.read_text()) == log
    print(f"{len(log)} appends, by {[writer.name for writer in load.writers]}; none failed")
