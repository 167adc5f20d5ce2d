#!/usr/bin/env python3
"""What pods need, on loopback: one file for all, and founding while they run.

one_file_test.py BIN CASE
"""

import socket
import sys

from files_test import WAIT, Site
from page_testing import new_shell


def host_name(site):
    def addresses(host):
        return f'address = "{host}:{site.port}"\nclient_address = "{host}:{site.port + 100}"\n'

    # A check calls nobody.
    hosts = ("pod-0", "pod-1", socket.gethostname())
    (site.folder / "all.toml").write_text(
        '[cluster]\nid = 1\nname = "t"\n[member]\ndata_directory = "${HOSTNAME}"\n'
        + addresses("${HOSTNAME}.localhost") + "[listen]\n" + addresses("127.0.0.1")
        + "".join(f"[[members]]\nid = {n}\n{addresses(host + '.localhost')}"
                  for n, host in enumerate(hosts, 1)))
    check = "holdfastd --check --config all.toml"
    site.must(f"HOSTNAME=pod-1 {check}", "...member 2 of...${HOSTNAME}...")
    site.must(f"HOSTNAME=pod-3 {check}", "...a machine without an id...")
    site.must(f"env -u HOSTNAME {check}", "...member 3 of...")
    for name in ("a b", "${HOSTNAME}"):
        site.fails(f"HOSTNAME='{name}' {check}", 2, "all.toml:6: member.address")


def founding(site):
    def init(n):
        return f"holdfast init --running --config t/member{n}"

    def is_not_initialised(n):
        page = f"http://127.0.0.1:{site.port + 199 + n}/readyz"
        site.until(f"curl -s {page} | grep 'EMPTY: the log is not initialised'")

    site.write()
    site.up(1, 2)
    site.until(f"{init(1)} --deadline 100ms &>said; "
               "test $? = 7 && grep 'member 3 does not answer' said")
    site.up(3)
    is_not_initialised(3)
    site.fails("holdfast init --config t/member3", 5, "--running")
    for n in (1, 1, 2):
        site.must(f"{init(n)} {WAIT}", f"member {n} may found...")
    # A command that was killed has left its permit for a process that has ended.
    site.down(3)
    site.must("touch t-3/first-start")
    site.up(3)
    is_not_initialised(3)
    site.until("test ! -e t-3/first-start")
    site.must("! holdfast append --deadline 2s early")
    site.must("! grep first_start_allowed 3.log")
    site.must(f"{init(3)} {WAIT}")
    site.works(1, 2, 3)
    # One directory is left, and then none.
    site.down(1, 2)
    site.must("rm -r t-1 t-2")
    site.up(1, 2)
    site.until(f"curl -s http://127.0.0.1:{site.port + 201}/readyz")
    site.fails(f"{init(1)} {WAIT}", 6, "has a log already")
    site.down(1, 2, 3)
    site.must("rm -r t-?")
    site.up(1, 2, 3)
    for n in (1, 2, 3):
        is_not_initialised(n)


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](Site(bash))
