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
        for section in page.split("\n## "):
            for _, _, block in blocks_of("\n" + section):
                for command, shown in commands_of(block):
                    shell.must(command, shown)
            if "\nDistribute the files." in section:
                site.distribute()
        # These trust the new members, so that only their own certificates can be refused.
        for folder in ("client", "member1"):
            shell.must(f"cp authorities/members.pem ../old/{folder}/orders-members.pem")
            code, printed = shell.run(f"holdfast status --config ../old/{folder}/*.toml")
            check(code == 7 and "certificate" in printed, f"the old {folder} is refused: {printed}")


if __name__ == "__main__":
    main()
