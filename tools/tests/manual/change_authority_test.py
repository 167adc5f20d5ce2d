#!/usr/bin/env python3
"""Follows docs/operate/change-authority.md on a running cluster: change_authority_test.py BIN

The folder `machines` stands for the machines to which the page distributes files.
"""

import sys
import time

from page_testing import ROOT, TIMEOUT, blocks_of, check, commands_of, new_shell

MEMBERS = (1, 2, 3)
ALL_VOTE = "Appends work...1 VOTING ...2 VOTING ...3 VOTING ..."


class Site:
    def __init__(self, shell):
        self.shell = shell
        self.machines = shell.folder / "machines"
        self.appended = 0
        shell.must('export PATH="$PWD/build/release/bin:$PATH"')
        shell.must("holdfast new-cluster --name orders --tls --port 7001 --client shop:append "
                   "--client audit:read 127.0.0.1 127.0.0.2 127.0.0.3")
        shell.must("cp -r orders machines && cp -r orders old")
        shell.must("""sed -i 's|^data_directory.*|data_directory = "data"|' machines/m*/*.toml""")
        shell.must(f"export HOLDFAST_CONFIG={self.machines}/client")
        for n in MEMBERS:
            shell.must(f"holdfast init --config machines/member{n}/orders.toml")
        for n in MEMBERS:
            self.start(n)
        self.works()

    def start(self, n):
        self.shell.must(f"holdfastd --config {self.machines}/member{n}/orders.toml "
                        f"2>> {self.shell.folder}/{n}.log & pid[{n}]=$!")

    def restart(self, n):
        """Makes the member connect to the others again."""
        self.shell.must(f"kill ${{pid[{n}]}} && wait ${{pid[{n}]}}")
        self.start(n)
        self.works()

    def works(self):
        """Clients reach all members, and every member has one more entry."""
        self.shell.must("holdfast status", ALL_VOTE)
        self.appended += 1
        self.shell.must(f"holdfast append --deadline {TIMEOUT}s entry{self.appended} "
                        f"--config {self.machines}/client-shop/orders-client.toml")
        for n in MEMBERS:
            self.shell.must(f"holdfast read --member {n} "
                            f"--config {self.machines}/client-audit/orders-client.toml",
                            f"...entry{self.appended}")

    def copy(self, folder):
        self.shell.must(f"cp {folder}/*.pem {folder}/*.key {self.machines}/{folder}")

    def reload(self, n):
        log = self.shell.folder / f"{n}.log"
        before = log.read_text().count("event=certificates_read")
        self.shell.must(f"kill -HUP ${{pid[{n}]}}")
        end = time.monotonic() + TIMEOUT
        while log.read_text().count("event=certificates_read") == before:
            if "event=certificates_refused" in log.read_text() or time.monotonic() > end:
                self.shell.fail(f"member {n} takes its new files")
            time.sleep(0.02)

    def distribute(self):
        for n in MEMBERS:
            self.copy(f"member{n}")
            self.reload(n)
            if n == MEMBERS[0]:
                self.restart(n)
        self.works()
        for folder in ("client", "client-shop", "client-audit"):
            self.copy(folder)
        self.works()


def main():
    page = (ROOT / "docs/operate/change-authority.md").read_text()
    check(page.count("\nDistribute the files.") == 3, "the page has three rounds")
    with new_shell(sys.argv[1]) as shell:
        site = Site(shell)
        shell.must("cd orders")
        rounds = [[command for _, _, block in blocks_of("\n" + section)
                   for command, _ in commands_of(block)] for section in page.split("\n## ")[1:]]
        commands = sum(rounds, [])
        # Round 3 comes too early, and must not drop the authorities in use.
        shell.must(commands[0])
        before = shell.must("cat */*.pem")
        for command in rounds[-1]:
            check(shell.run(command)[0] != 0, f"this fails before round 2: {command}")
        check(shell.must("cat */*.pem") == before, "a round that comes too early changes nothing")
        # After each round the operator loses the shell, and begins the page again.
        for done in range(2, len(rounds) + 1):
            for command in sum(rounds[:done], []):
                shell.must(f"( {command} )")
            site.distribute()
        for kind, files in (("members", "member?/orders.pem"), ("clients", "*/orders-client.pem")):
            shell.must(f"openssl verify -x509_strict -CAfile authorities/{kind}.pem {files}")
        before = shell.must("cat */*.pem */*.key")
        for command in commands[1:]:
            shell.run(command)
        check(shell.must("cat */*.pem */*.key") == before, "rounds typed again change nothing")
        shell.must("holdfast renew-certificates .")
        # These trust the new members, so that only their own certificates can be refused.
        for folder in ("client", "member1"):
            shell.must(f"cp authorities/members.pem ../old/{folder}/orders-members.pem")
            code, printed = shell.run(f"holdfast status --config ../old/{folder}/*.toml")
            check(code == 7 and "certificate" in printed, f"the old {folder} is refused: {printed}")


if __name__ == "__main__":
    main()
