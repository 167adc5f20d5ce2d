"""Real members for the tests of the Python clients, and faults for them."""

import concurrent.futures
import contextlib
import itertools
import json
import queue
import signal
import subprocess
import threading

from cluster_testing import ALL, DONE, PATIENCE, await_members, wait_until
from links import Links
from ports import free_ports
from service_cluster import WAIT, Service

# With this `silence` a client leaves a member soon.
BRIEF = 0.6
# With this one it sends no checks between the steps of a test, and waits for every answer.
LONG = 10 * PATIENCE


class ClientLinks(Links):
    """The link (0, N) leads from clients to the gRPC port of member N."""

    def lose_answers(self, pairs):
        self._with(pairs, lambda link: link.passes[1].clear())

    def close(self):
        # The tasks of a link that is held would never end.
        self.mend(self.of(0))
        super().close()


class Machines(Service):
    """Members of the ledger, or of a plain log.  Clients call member 1 first."""

    def __init__(self, programs, folder, stack, kind):
        super().__init__(str(programs), folder)
        self.stack, self.kind = stack, kind
        stack.callback(self.kill_all)

    def start(self, machine):
        self.launch(machine)

    def found_kv(self):
        self.program = self.programs.parent / "test/kv"
        self.found()

    def found_log(self):
        self.program = self.programs / "holdfastd"
        self.found()

    def behind_proxies(self):
        """Returns the gRPC port that clients call, and the one that listens, for each member."""
        port = "grpc_address"
        for member, own in zip(self.members, free_ports(len(self.members))):
            self.listens[member][port] = own
        return {m: (self.called[m][port], self.listens[m][port]) for m in self.members}

    def links(self):
        ports = self.behind_proxies()
        links = ClientLinks({(0, m): ports[m][0] for m in ports}, {m: ports[m][1] for m in ports})
        return self.stack.enter_context(contextlib.closing(links))

    def client(self, **options):
        return self.stack.enter_context(self.kind.open(self.client_config, **options))

    def client_at(self, machine, **options):
        client = self.kind(self.address(machine, "grpc_address"), **options)
        return self.stack.enter_context(client)

    def hand_over(self, member):
        wait_until(lambda: self.attempt("hand-over", "--to", member).returncode == 0
                   and self.leader() == member, f"member {member} coordinates", self)

    def in_background(self, function, *arguments, **options):
        pool = concurrent.futures.ThreadPoolExecutor(1)
        self.stack.callback(pool.shutdown, wait=False)
        return pool.submit(function, *arguments, **options)

    def follow(self, generator):
        """Returns a function that gives the generator's next item, or raises its exception."""
        items = queue.SimpleQueue()

        def take_all():
            try:
                for item in generator:
                    items.put(item)
            except Exception as error:
                items.put(error)

        def take():
            if isinstance(item := items.get(timeout=PATIENCE), Exception):
                raise item
            return item

        self.in_background(take_all)
        return take


class Restore:
    """Restores a backup by hand onto the cluster's own machines."""

    def __init__(self, cluster):
        self.cluster, self.old = cluster, cluster.id()
        self.old_file = cluster.folder / "old.toml"
        self.old_file.write_text(cluster.client_config.read_text())
        self.backup = cluster.folder / "backup"
        self.must("backup", "--output", self.backup, *WAIT)
        self.new = None

    def must(self, *arguments, config=None):
        result = self.cluster.call(*arguments, config=config)
        assert result.returncode == DONE, result.stderr
        return result.stdout

    def start_on_trial(self):
        cluster = self.cluster
        said = subprocess.run(
            [cluster.programs / "holdfast", "check-backup", self.backup, "--json"],
            check=True, capture_output=True)
        self.new = int(json.loads(said.stdout)["restored_cluster"])
        cluster.stop_all()
        for file in (*map(cluster.config, ALL), cluster.client_config):
            file.write_text(file.read_text().replace(f"id = {self.old}\n", f"id = {self.new}\n"))
        for member in ALL:
            cluster.data(member).rename(cluster.folder / f"old{member}")
            self.edit(member, "[cluster]\n", "[cluster]\non_trial = true\n")
            self.must("restore", "--input", self.backup, "--never-started",
                      config=cluster.config(member))
        cluster.start_all()
        await_members(cluster)

    def edit(self, member, old, new):
        file = self.cluster.config(member)
        file.write_text(file.read_text().replace(old, new))

    def commit(self, key):
        for member in ALL:
            self.edit(member, "on_trial = true", key)
            self.cluster.processes[member].send_signal(signal.SIGHUP)


def transfer(name):
    return f"transfer {name} bank shop 1".encode()


def data_of(entries):
    return [entry.data for entry in entries]


def write_during_faults(machines, write):
    """Four threads call write(name) while members fail.  Returns the results by name."""
    results, stop = {}, threading.Event()

    def work(thread):
        for number in itertools.count():
            if stop.wait(0.005):
                return
            results[f"{thread}-{number}"] = write(f"{thread}-{number}")

    def await_progress():
        wanted = len(results) + 20
        wait_until(lambda: len(results) >= wanted or any(done.done() for done in workers),
                   "writes go on", machines)

    workers = [machines.in_background(work, thread) for thread in range(4)]
    try:
        await_progress()
        machines.hand_over(machines.leader() % 3 + 1)
        for member, end in ((1, machines.kill), (2, machines.stop)):
            await_progress()
            end(member)
            await_progress()
            machines.up(member)
        machines.hand_over(3)
        machines.pause([3])
        await_progress()
        machines.resume([3])
        await_progress()
    finally:
        stop.set()
    for worker in workers:
        worker.result(PATIENCE)
    return results
