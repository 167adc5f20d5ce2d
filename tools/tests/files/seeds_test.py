#!/usr/bin/env python3
"""One name lets a file outlive all machines that it lists: seeds_test.py BIN CASE"""

import sys

from files_test import WAIT, Site
from page_testing import new_shell


class NamedSite(Site):
    """Machine N is at 127.0.0.N, all have the same ports, and `localhost` is the seed."""

    network = "127.0.0"

    def host(self, n):
        return f"{self.network}.{n}"

    def address(self, n):
        return f"{self.host(n)}:{self.port}"

    def client_address(self, n):
        return f"{self.host(n)}:{self.port + 100}"

    def file(self, n):
        return next(self.folder.glob(f"t/member{n}/*.toml"))

    def library(self, name):
        return (self.folder / "build/release/bin").resolve().parent / f"test/lib{name}.so"

    def write(self, flags=""):
        self.must(f"export LD_PRELOAD={self.library('seed_name')} SEED_HOSTS=$PWD/hosts "
                  "ASAN_OPTIONS=verify_asan_link_order=0; test -f $LD_PRELOAD")
        self.name(1, 2, 3)
        super().write(flags)
        seed = f'address = "localhost:{self.port}", client_address = "localhost:{self.port + 100}"'
        self.must(f"sed -i '1a seeds = [{{ {seed} }}]' t/*/*.toml")

    def name(self, *machines):
        self.must(f"echo {' '.join(map(self.host, machines))} >hosts.new; mv hosts.new hosts")


def outlived(site):
    site.begin()
    site.new(4, 5, 6, 7)
    site.until(f"holdfast read --at {site.client_address(7)}")
    site.down(7)
    site.must(f"holdfast member add {' '.join(map(site.address, (4, 5, 6)))} {WAIT}")
    site.must(f"holdfast member remove 1 2 3 --yes {WAIT}")
    site.down(1, 2, 3)
    site.must(f"holdfast new-cluster --name u --port {site.port} --data $PWD/d {site.host(8)}")
    site.must("mkdir d; holdfastd --config u/member1 2>u.log &")
    site.name(1, 8)
    for command in ("append x", "append --in-flight 2", "read", "tail", "status", "member list"):
        site.until(f"echo x | holdfast {command} --deadline 500ms 2>&1 | xargs -d '\\n' | "
                   "grep 'the cluster has changed'")
    # A dead machine and another cluster come before the members.
    site.name(1, 8, 7, 4, 5, 6)
    site.works(4, 5, 6)
    for command in ("read", "member list", "listeners", "catchup", "retention show",
                    "upgrade --check", "backup --output b", "hand-over --to 5", "truncate --to 1",
                    "append --in-flight 4"):
        site.must(f"echo x | holdfast {command} {WAIT}")
    site.up(7)
    site.must(f"holdfast read --at {site.client_address(7)}", "...entry1...")
    site.lose_disk(6)
    site.works(4, 5, 6)
    # This file also lists the machine itself, which so takes itself for a founder at first.
    with site.file(5).open("a") as file:
        file.write(f'[[members]]\nid = 5\naddress = "{site.address(5)}"\n'
                   f'client_address = "{site.client_address(5)}"\n')
    site.lose_disk(5)
    site.works(4, 5, 6)


def file_kept(site):
    """Without seeds: all members that two clients have learned go, and a founder still listens."""
    site.begin()
    site.must("sed -i /^seeds/d t/client/*.toml")
    site.new(4, 5)
    site.must(f"holdfast member add {site.address(4)} {WAIT}")
    site.must(f"holdfast member remove 1 2 3 --yes {WAIT}")
    for fd, in_flight in ((7, 1), (8, 4)):
        site.must(f"exec {fd}> >(holdfast append --in-flight {in_flight} {WAIT} &>writer{fd}.log)")
        site.must(f"echo before >&{fd}")
        site.until(f"grep -x '[0-9]*' writer{fd}.log")
    site.must(f"holdfast member replace 4 {site.address(5)} {WAIT}")
    site.until("grep 'members=5 ' 1.log")
    site.down(2, 3, 4)
    site.must("echo after >&7; echo after >&8")
    site.must("holdfast read | cut -f 2", "before\nbefore\nafter\nafter")


def mistakes(site):
    site.write()
    for seeds, says in (
        ('"localhost:1"', "cluster.seeds: must be a list like"),
        ('["localhost:1"]', "cluster.seeds: must be a list like"),
        ('[{ address = "localhost:1" }]', "cluster.seeds[1].client_address: is missing"),
        ('[{ address = "localhost", client_address = "localhost:1" }]', "seeds[1].address"),
    ):
        site.must(f"sed -i '2c seeds = {seeds}' t/*/*.toml")
        site.fails("holdfastd --check --config t/member1", 2, says)
    member = f'address = "{site.address(1)}", client_address = "{site.client_address(1)}"'
    site.must(f"sed -i '2c seeds = [{{ {member} }}]' t/*/*.toml")
    site.must("holdfastd --check --config t/member1")


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](NamedSite(bash))
