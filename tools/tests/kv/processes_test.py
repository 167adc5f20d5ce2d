#!/usr/bin/env python3
"""The store of kv/store as three processes: processes_test.py BIN-FOLDER KV CHECK-HISTORY

Under load its coordinator is killed and comes back from its snapshot file; then another member
loses its disk and comes back from a snapshot in the log.  What the clients were told passes the
checks that simulations use."""

import contextlib
import itertools
import pathlib
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from cluster import MEMBERS, NO_ANSWER, Cluster, free_ports  # noqa: E402

PATIENCE = 60  # seconds: for a busy machine
OUTCOMES = ("ok", "failed", "unknown")
KEYS = "abcdefgh"
EVERYBODY = range(1, MEMBERS + 1)


def check(condition, what):
    if not condition:
        sys.exit(f"FAILED: {what}")


def run(*command, stdin=""):
    return subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)


def wait_for(what, condition):
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        check(time.monotonic() < end, f"in time: {what}")
        time.sleep(0.01)
    return result


class Store(Cluster):
    def __init__(self, programs, program, folder):
        super().__init__(programs, folder)
        self.program = program
        # So that a snapshot takes several entries.
        small_entries = '\n[tunables]\nentry_bytes_max = "4KiB"\n'
        self.configure(free_ports(3 * MEMBERS), tables=lambda bearer: small_entries)
        self.initialise()
        self.client_ports = {member: self.ports_of(member)[1] for member in EVERYBODY}

    def serve(self, member):
        with open(self.log(member), "ab") as log:
            command = [self.program, "serve", self.config(member)]
            self.processes[member] = subprocess.Popen(command, stderr=log)

    def kv(self, command, *words, config=None, code=0):
        """Repeats what a busy machine kept from being done."""
        def attempt():
            done = run(self.program, command, config or self.client_config, *words)
            return done.returncode != NO_ANSWER and done
        done = wait_for(f"kv {command}", attempt)
        check(done.returncode == code, f"kv {command}: exit {done.returncode}\n{done.stderr}")
        return done.stdout + done.stderr

    def send(self, member, message):
        """The outcome and the text of the answer."""
        address = ("127.0.0.1", self.client_ports[member])
        try:
            connection = socket.create_connection(address, PATIENCE)
        except OSError:
            return "failed", ""
        answers = connection.makefile("rb")
        with connection, answers, contextlib.suppress(OSError, ValueError):
            connection.sendall(message.encode())
            digits = itertools.takewhile(bytes.isdigit, iter(lambda: answers.read(1), b""))
            size = int(b"".join(digits))
            answer = answers.read(size).decode()
            if len(answer) == size:
                return OUTCOMES[int(answer[0])], answer[2:]
        return "unknown", ""

    def ask(self, member, command, key="", value="", identity=(0, 0)):
        request = "".join(f"{len(text)} {text}" for text in (command, key, value))
        request += f"{identity[0]} {identity[1]} "
        return self.send(member, f"{len(request)} {request}")


class Load:
    """Clients that append and read, and their history."""

    def __init__(self, store):
        self.store, self.calls, self.numbers, self.ended = store, {}, itertools.count(1), False
        # When each acknowledged attempt was sent and answered, and by whom.
        self.served = {"append": [], "get": []}
        self.threads = [threading.Thread(target=self.work, args=(client,), daemon=True)
                        for client in range(1, 7)]
        for thread in self.threads:
            thread.start()

    def work(self, client):
        dice, coordinator = random.Random(client), 1
        while not self.ended:
            if client % 2:
                coordinator = self.call("append", dice.choice(KEYS), coordinator, client)
            else:
                self.call("get", dice.choice(KEYS), dice.choice(EVERYBODY))
            time.sleep(0.003)

    def call(self, name, key, member, client=0):
        """Repeats an append at each member in turn, under one id.  Returns the last one asked."""
        number, called = next(self.numbers), time.monotonic_ns()
        value = f"<{number}>" if name == "append" else ""
        while True:
            sent = time.monotonic_ns()
            outcome, text = self.store.ask(member, name, key, value, (client, number))
            if outcome == "ok" or name == "get" or self.ended:
                break
            member = member % MEMBERS + 1
            time.sleep(0.003)
        returned = time.monotonic_ns()
        role, output = ("write", "") if name == "append" else ("read", text)
        head = f"{number} {name} {role} {key} {member} {called}"
        self.calls[number] = f'{head} - unknown "{value}" ""\n'
        if outcome == "ok":
            self.calls[number] = f'{head} {returned} ok "{value}" "{output}"\n'
            self.served[name].append((sent, returned, member))
        return member

    def first_served(self, name, since, member=None):
        """When the first answer came to something that was sent after `since`."""
        return min(wait_for(f"{name} is served", lambda: [
            returned for sent, returned, by in self.served[name]
            if sent > since and member in (None, by)]))

    def go_on(self, appends):
        goal = len(self.served["append"]) + appends
        wait_for("the load goes on", lambda: len(self.served["append"]) >= goal)

    def end(self):
        """The history, with a last read of every key at every member."""
        self.ended = True
        for thread in self.threads:
            thread.join()
        reads = len(self.served["get"])
        for count, (member, key) in enumerate(itertools.product(EVERYBODY, KEYS), start=1):
            wait_for("a last read", lambda: self.call("get", key, member)
                     and len(self.served["get"]) == reads + count)
        return "".join(line for _, line in sorted(self.calls.items()))


def test_command_line(store):
    store.kv("put", "fruit", "green apple")
    store.kv("append", "fruit", "s")
    check(store.kv("get", "fruit") == "green apples\n", "get returns what was written")
    check(store.kv("get", "nothing") == "\n", "a missing key is empty")
    check("usage" in store.kv("put", "fruit", code=2), "a missing word is explained")
    check("has no [member]" in store.kv("serve", code=2), "a client's file is no member's")
    wait_for("nonsense is refused",
             lambda: store.send(1, "3 abc") == ("failed", "malformed request"))
    browser = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
    check(store.send(1, browser) == ("unknown", ""), "it hangs up on another protocol")
    for number in range(4):
        store.kv("put", f"large{number}", "x" * 3000)


def kill_coordinator(store, load):
    coordinator = load.served["append"][-1][2]
    store.kv("save", config=store.config(coordinator))
    load.go_on(50)
    killed = time.monotonic_ns()
    store.kill(coordinator)
    dead = time.monotonic_ns()
    reads, writes = ((load.first_served(name, dead) - killed) / 1e6 for name in ("get", "append"))
    print(f"after the kill, a standby read in {reads:.0f} ms and wrote in {writes:.0f} ms")
    load.go_on(100)
    checked = run(store.programs / "holdfast", "check", store.data(coordinator) / "log")
    check(checked.returncode == 0 and "log/state" not in checked.stdout
          and "verdict    sound" in checked.stdout,
          f"the folder of the state is no damage: {checked}")
    store.serve(coordinator)
    load.first_served("get", time.monotonic_ns(), coordinator)
    return coordinator


def wipe(store, load, member):
    def write():
        return any(store.ask(at, "append", "once", "x", (99, 1))[0] == "ok" for at in EVERYBODY)

    wait_for("a write", write)
    store.kv("compact")
    store.kill(member)
    shutil.rmtree(store.data(member))
    load.go_on(50)
    store.serve(member)
    load.first_served("get", time.monotonic_ns(), member)
    # The log has forgotten its id by now.
    wait_for("the same write", write)
    wait_for("the write shows once", lambda: store.ask(member, "get", "once") == ("ok", "x"))
    wait_for("all is back", lambda: store.ask(member, "get", "large3") == ("ok", "x" * 3000))


def judge(checker, history):
    done = run(checker, stdin=history)
    return done.returncode, done.stdout + done.stderr


def test_damaged_file(store, member):
    file = store.data(member) / "log/state/snapshot"
    file.write_bytes(file.read_bytes()[:-1])
    said = store.kv("serve", config=store.config(member), code=10)
    check("'snapshot' is damaged" in said and "kernel" not in said, f"it says why it stops: {said}")


def main():
    programs, program, checker = sys.argv[1:]
    with tempfile.TemporaryDirectory(prefix="holdfast-kv-") as folder:
        store = Store(programs, program, pathlib.Path(folder) / "kv")
        try:
            for member in EVERYBODY:
                store.serve(member)
            test_command_line(store)
            load = Load(store)
            load.go_on(150)
            saved = kill_coordinator(store, load)
            wipe(store, load, saved % MEMBERS + 1)
            history = load.end()
            # One signal each: once its HostedMember is destroyed, a program catches no second one.
            check({store.stop(member) for member in EVERYBODY} == {0}, "all members end cleanly")
            test_damaged_file(store, saved)
        except SystemExit:
            for member in EVERYBODY:
                print(f"member {member}:\n{store.last_lines(member, 15)}")
            raise
        finally:
            store.kill_all()
    code, said = judge(checker, history)
    print(f"{len(load.calls)} calls\n{said}", end="")
    check(code == 0, "the history passes the checks")
    now = time.monotonic_ns()
    stale = f'{next(load.numbers)} get read a 1 {now} {now + 1} ok "" ""\n'
    check(judge(checker, history + stale)[0] == 1, "the same history with a stale read does not")


if __name__ == "__main__":
    main()
