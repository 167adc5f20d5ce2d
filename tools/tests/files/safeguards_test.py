#!/usr/bin/env python3
"""Roles, moves, copies and damage, as an operator types: safeguards_test.py BIN CASE"""

import json
import re
import sys

from files_test import WAIT, Site
from page_testing import check, new_shell


def roles(site):
    site.write("--tls --client shop:append --client audit:read --client billing:read")
    site.found()
    site.works(1, 2, 3)
    site.must("holdfast new-listener t 127.0.0.1")
    site.must(r"sed -i '/^\[roles/,/^administer/d' t/listener1/*.toml")
    site.must("holdfastd --config t/listener1 2>>4.log & pid[4]=$!")
    listener = f"--at {site.address(104)}"
    shop, audit, billing = (f"--config t/client-{name} {WAIT}"
                            for name in ("shop", "audit", "billing"))
    site.fails("holdfast roles set raed audit", 2, "the roles are read")
    site.must(f"holdfast roles show {WAIT}", "read audit, billing...")
    site.must(f"holdfast read {listener} {audit}", "...entry1")
    site.fails(f"holdfast read {listener} {shop}", 6, "lacks the role read")
    site.fails(f"holdfast roles off {audit}", 6, "lacks the role administer")
    site.must(f"holdfast append x {listener} {shop}")

    site.must("holdfast new-client t till:append,read")
    site.until(f"holdfast append x --config t/client-till {WAIT}")
    site.must("holdfast roles show", "read audit, billing, till\nappend shop, till...")

    site.must(f"holdfast retention hold mine --from 1 {billing}")
    site.fails(f"holdfast retention release mine {audit}", 6, "belongs to billing")
    site.must(f"holdfast retention hold mine --from 2 {WAIT}")
    site.must(f"holdfast roles set append --nobody {WAIT}")
    site.must(f"holdfast roles set read billing {WAIT}")
    for machine in (1, 2, 3, 4):
        at = f"--at {site.address(100 + machine)}"
        site.fails(f"holdfast append y {at} {shop}", 6, "lacks the role append")
        site.fails(f"holdfast read {at} {audit}", 6, "lacks the role read")

    before = site.must("holdfast roles show --json")
    site.must(f"holdfast backup --output b {billing} >/dev/null; head -n 1 b", "holdfast backup 2")
    site.must("holdfast restore t --input b --yes")
    check(site.must(f"holdfast roles show --json {WAIT}") == before, "a restore keeps the roles")
    hold, = json.loads(site.must("holdfast retention show --json"))["holds"]
    check(hold["owner"] == "billing" != hold["changed"]["by"], f"and the owner: {hold}")
    site.fails(f"holdfast roles off {WAIT}", 6, "with TLS, a log needs roles")
    site.must(f"holdfast roles set append '*' {WAIT}")
    site.must(f"holdfast append z --config t/client-shop {WAIT}")


def roles_without_tls(site):
    site.begin("--tls --client shop:append")
    site.must(f"holdfast roles set administer '*' {WAIT}")
    site.down(1, 2, 3)
    site.must(r"sed -i '/^\[\(roles\|tls\)/,/^$/d' t/*/*.toml")
    site.up(1, 2, 3)
    advice = site.fails(f"holdfast append x {WAIT}", 6, "in clear text cannot check")
    site.until("holdfast status | grep 'Appends are refused: .* refuses all clients'")
    for member in (1, 2, 3):
        check("the log has roles" in site.why_unready(member), "it is not ready")
    site.fails(f"holdfast status {WAIT}", 6, "roles off")
    site.fails(f"holdfast doctor {WAIT}", 13, "the log has roles")
    site.must(f"{re.search('`(.*?)`', advice)[1]} {WAIT}")
    site.fails("holdfast roles set administer '*'", 6, "turn TLS on first")
    site.works(1, 2, 3)


def give_ports(site, files, of):
    """In these files, each machine in `of` gets the ports of the machine that it maps to."""
    ports = {site.address(100 * kind + old): site.address(100 * kind + new)
             for old, new in of.items() for kind in range(3)}
    for file in site.folder.glob(files):
        file.write_text(re.sub(r"127\.0\.0\.1:\d+", lambda at: ports.get(at[0], at[0]),
                               file.read_text()))


def move(site, of):
    give_ports(site, "t/*/*.toml", of)
    site.up(1, 2, 3)
    for machine in of.values():
        site.until(f"holdfast listeners --at {site.address(100 + machine)}")


def swapped(site):
    site.begin()
    site.works(1, 2, 3)
    site.down(1, 2, 3)
    move(site, {1: 2, 2: 3, 3: 1})
    site.must(f"holdfast member move --all {WAIT}", f"...member 3 is now at {site.address(1)}")
    site.works(1, 2, 3)


def copy_member_2(site):
    site.begin()
    site.works(1, 2, 3)
    site.down(2)
    site.must("cp -r t-2 copy")
    site.up(2)
    site.works(1, 2, 3)


def running_copy(site):
    copy_member_2(site)
    site.must(f"""sed 's|/t-2"|/copy"|' {site.file(2)} >copy.toml""")
    give_ports(site, "copy.toml", {2: 5})
    site.must("holdfastd --config copy.toml 2>>5.log & pid[5]=$!")
    site.until("grep -q member_runs_twice 1.log")
    site.down(3, 2)
    site.up(2)
    site.must(f"seq 200 | holdfast append --lines - --in-flight 1 {WAIT}")
    site.must("! grep older_copy 2.log")


def older_copy_moved(site):
    copy_member_2(site)
    site.down(1, 2, 3)
    site.must("mv t-2 latest && mv copy t-2")
    move(site, {1: 4, 2: 5, 3: 6})
    site.fails(f"holdfast member move --all {WAIT}", 6, "start it with the latest directory")
    site.down(2)
    site.must("rm -r t-2 && mv latest t-2")
    site.up(2)
    site.until(f"holdfast member move --all {WAIT}")
    site.works(1, 2, 3)


def damage(site):
    """Damage under a summary stops no start, but a check, `--verify` and a scrub find it."""
    site.begin()
    site.works(1, 2, 3)
    site.must("yes $(printf %09999d 0) | head -n 9000 | "
              f"holdfast append --lines - --in-flight 64 {WAIT} >out")
    site.must(f"holdfast read --at {site.address(103)} {WAIT} | grep -c 00000", "9000")
    site.down(3)
    site.must(f"""printf '[store]\\non_damage = "stop"\\n' >>{site.file(3)}""")
    site.must("holdfast check t-3")
    tables = [each for each in site.folder.glob("t-3/log/*.ldb") if each.stat().st_size > 4 << 20]
    with sorted(tables)[len(tables) // 3].open("r+b") as table:
        table.seek(2 << 20)
        table.write(b"damage")
    site.fails("holdfast check t-3", 3, "checksum mismatch")
    site.fails(f"holdfastd --config {site.file(3)} --verify", 3, "checksum mismatch")
    site.fails(f"holdfastd --config {site.file(3)}", 3, "has found damage earlier")
    site.must("rm t-3/log/damage")
    site.up(3)
    site.until(f"holdfast read --from 9000 --at {site.address(103)} >out")
    site.down(3)
    site.must(rf"""printf '[tunables]\nscrub_interval = "1s"\n' >>{site.file(3)}""")
    site.fails(f"holdfastd --config {site.file(3)}", 3, "checksum mismatch")
    site.must("rm -r t-3")
    site.up(3)
    site.until(f"holdfast read --at {site.address(103)} | grep -c 00000 | grep -qx 9000")


def backups(site):
    site.begin()
    site.must(f"seq 30000 | holdfast append --lines - --in-flight 256 {WAIT} >out")
    site.must(f"holdfast read --json {WAIT} >old")
    site.must(f"holdfast backup --output b {WAIT}", "30000 entries...")
    site.must("holdfast restore t --input b --yes")
    site.must(f"holdfast read --json {WAIT} | cmp - old")


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](Site(bash))
