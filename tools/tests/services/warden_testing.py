"""Members of warden.cc on loopback, with the files that `holdfast new-cluster` writes."""

import json
import re
import shutil
import subprocess
import urllib.error
import urllib.request

from cluster_testing import PATIENCE, wait_until
from ports import free_block

MEMBERS = (1, 2, 3)


class Wardens:
    def __init__(self, programs, folder, *flags, members=MEMBERS):
        self.members = members
        self.programs, self.folder, self.name = programs, folder, "w"
        self.program = programs.parent / "test/test_warden"
        # One more machine may join.
        machines = range(len(members) + 1)
        self.port = free_block([100 * kind + each for kind in range(4) for each in machines])
        self.processes = {}
        self.offline("new-cluster", "--name", "w", "--port", self.port, "--data", folder, *flags,
                     *["127.0.0.1"] * len(members))

    def found(self, *flags):
        for member in self.members:
            self.offline("init", "--config", self.config(member))
            self.launch(member, *flags)
        self.await_ready(*self.members)
        return self

    def config(self, member):
        (file,) = (self.folder / self.name / f"member{member}").glob("*.toml")
        return file

    def data(self, member):
        return self.folder / f"w-{member}"

    def launch(self, member, *flags):
        """Flags with `=` are settings of the service."""
        own = [flag for flag in flags if "=" not in flag]
        settings = [flag for flag in flags if "=" in flag]
        with (self.folder / f"{member}.log").open("w") as log:
            self.processes[member] = subprocess.Popen(
                [self.program, "--config", self.config(member), *own, *["--"] * bool(settings),
                 *settings], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder)

    def kill(self, *members):
        for member in members:
            self.processes[member].kill()
            self.processes.pop(member).wait()

    def restart(self, member, *flags):
        if member in self.processes:
            self.processes[member].terminate()
            self.processes[member].wait(PATIENCE)
        self.launch(member, *flags)

    def roll(self, *flags):
        for member in self.members:
            self.restart(member, *flags)
            self.await_ready(member)

    def exit_code(self, member):
        return self.processes.pop(member).wait(PATIENCE)

    def wipe(self):
        self.kill(*self.processes)
        for member in self.members:
            shutil.rmtree(self.data(member))

    def restore(self, *flags):
        """The restored members are no children of this process; end_members() ends them."""
        for member in self.members:
            (self.config(member).parent / "program").write_text(f"{self.program}\n")
        self.offline("restore", self.name, "--yes", *flags)

    def line(self, *arguments):
        return [self.programs / "holdfast", *map(str, arguments)]

    def call(self, *arguments):
        return subprocess.run(self.line(*arguments), cwd=self.folder, capture_output=True,
                              text=True, timeout=2 * PATIENCE, check=False)

    def offline(self, *arguments, code=0):
        done = self.call(*arguments)
        codes = code if isinstance(code, tuple) else (code,)
        assert code is None or done.returncode in codes, done
        return (done.stdout + done.stderr).strip()

    def run(self, *arguments, code=0, deadline=f"{PATIENCE}s"):
        return self.offline(*arguments, "--config", f"{self.name}/client", "--deadline", deadline,
                            code=code)

    def await_output(self, words, *arguments, code=0, deadline=f"{PATIENCE}s"):
        """Repeats the command until it says `words`, with that exit code.  Returns all it says."""
        line = (*arguments, "--config", f"{self.name}/client", "--deadline", deadline)
        said = []

        def says_them():
            done = self.call(*line)
            said.append(" ".join((done.stdout + done.stderr).split()))
            return code in (None, done.returncode) and words in said[-1]

        try:
            self.wait(says_them, f"{arguments} says: {words}")
        finally:
            print(*said[-1:])
        return said[-1]

    def await_status(self, words):
        self.await_output(words, "status", code=None)

    def query_at(self, member, *arguments):
        """Returns the first answer.  A single `query --at` fails while the member restores."""
        return self.await_output("", "query", *arguments, *self.at(member))

    def at(self, member):
        return "--at", f"127.0.0.1:{self.port + 99 + member}"

    def page(self, member, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port + 199 + member}{path}",
                                        timeout=PATIENCE) as answer:
                return answer.read().decode()
        except (urllib.error.URLError, ConnectionError):
            return ""

    def status(self, member):
        return json.loads(self.page(member, "/status.json") or "{}")

    def wait(self, condition, what):
        wait_until(condition, what, None)

    def await_service(self, member, field):
        self.wait(lambda: self.status(member).get("service", {}).get(field),
                  f"the service of member {member} has `{field}`")

    def await_ready(self, *members):
        for member in members:
            self.wait(lambda: self.page(member, "/readyz"), f"member {member} is ready")

    def lead(self, member):
        # A member whose service is not ready would pass the role on.
        self.await_ready(member)
        self.wait(lambda: self.run("hand-over", "--to", member, code=None) == str(member),
                  f"member {member} coordinates")

    def await_check(self):
        """Waits until the log records the answers so far: two checks follow the last command."""
        def ends_with_checks():
            entries = [json.loads(line) for line in self.run("read", "--json").splitlines()]
            return [entry.get("hex", "")[:10] for entry in entries[-2:]] == ["8968667307"] * 2

        self.wait(ends_with_checks, "the log ends with two checks")

    def log(self, member):
        return (self.folder / f"{member}.log").read_text()

    def event(self, member, name):
        self.wait(lambda: f"event={name} " in self.log(member), f"member {member} logs {name}")
        return re.findall(f"event={name} .*", self.log(member))[-1]
