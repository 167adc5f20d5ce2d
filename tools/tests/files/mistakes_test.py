#!/usr/bin/env python3
"""Mistakes and damage are reported, and do not spread: mistakes_test.py BIN CASE"""

import re
import sys

from files_test import WAIT, Site
from page_testing import new_shell


def leftover_listener(site):
    """The members start over with the same files."""
    site.begin()
    site.new(4)
    site.must(f"holdfast hand-over --to 2 {WAIT} && holdfast hand-over --to 1 {WAIT}")
    site.must(f"seq -f old%g 20 | holdfast append {WAIT}")
    site.until(f"holdfast read --at {site.address(104)} | grep old20")
    site.down(1, 2, 3)
    site.must("rm -r t-1 t-2 t-3")
    site.must("for n in 1 2 3; do holdfast init --config t/member$n; done")
    site.up(1, 2, 3)
    site.works(1, 2, 3)
    site.until("grep 'logs_differ.*earlier log' 4.log")
    site.fails("wait ${pid[4]}", 12, "")
    site.must(f"holdfast hand-over --to 3 {WAIT}")
    site.works(1, 2, 3)


def keeps_its_directory(site, found):
    """Members 1 and 2 begin another log with `found`, and member 3 is forgotten."""
    site.must(f"seq -f old%g 20 | holdfast append {WAIT}")
    site.until("holdfast read --member 3 | grep old20")
    site.down(1, 2, 3)
    site.must(f"rm -r t-1 t-2 && for n in 1 2; do {found} --config t/member$n; done")
    site.up(1, 2)
    site.works(1, 2)
    # While member 3 hears no quorum, it stays up.
    site.down(2)
    site.up(3)
    site.until("holdfast status | grep 'Members 1 and 3 have different logs'")
    site.fails("holdfast doctor", 13, "different logs")
    site.up(2)
    site.until("grep 'logs_differ.*earlier log' 3.log")
    site.fails("wait ${pid[3]}", 12, "")
    site.works(1, 2)
    site.must("holdfast read >entries && ! grep old entries && ! grep older_copy 1.log 2.log")
    site.must("holdfast dump t-3/log | grep old20")
    site.down(1)
    for n in (1, 3):
        site.must(f"holdfast rescue read t-{n} --output {n}.rescue")
    site.fails("holdfast rescue merge 1.rescue 3.rescue --output all", 4, "different logs")
    site.must("mv t-3 earlier")
    site.up(1, 3)
    site.until("holdfast status | grep -E '^ *3 +VOTING'")
    site.works(1, 2, 3)


def leftover_member(site):
    site.begin()
    keeps_its_directory(site, "holdfast init")


def leftover_newcomer(site):
    """The forgotten member has joined the earlier log, so the new one does not list it."""
    site.begin()
    site.replace(3, 4)
    site.down(1, 2, 3, 4)
    site.must("rm -r t-1 t-2 t-3")
    site.must("for n in 1 2 3; do holdfast init --config t/member$n; done")
    site.up(1, 3)
    site.works(1, 3)
    # Member 3 is not in its list, so it stays up until member 2 starts.
    site.up(4)
    replace = f"holdfast member replace 2 {site.address(4)}"
    site.until(f"{replace} 2>&1 | grep 'directory of another log'")
    site.up(2)
    site.until("grep 'logs_differ.*earlier log' 4.log")
    site.fails("wait ${pid[4]}", 12, "")
    site.works(1, 2, 3)


def restored_twice(site):
    """Both restores use the id of `check-backup`."""
    site.begin()
    site.works(1, 2, 3)
    site.must(f"holdfast backup --output backup {WAIT}")
    site.down(1, 2, 3)
    (new_id,) = re.findall(r"has the id (\d+)", site.must("holdfast check-backup backup"))
    site.must(f"sed -i '0,/^id = /s/^id = .*/id = {new_id}/' t/*/*.toml && rm -r t-1 t-2 t-3")
    restore = "holdfast restore --input backup --never-started"
    site.must(f"for n in 1 2 3; do {restore} --config t/member$n; done")
    site.up(1, 2, 3)
    keeps_its_directory(site, restore)


def dropped_write(site):
    site.begin()
    site.works(1, 2, 3)
    site.down(2)
    site.up(2)
    site.works(1, 2, 3)
    # The last write must span several sectors, because a torn write lacks a whole one.
    site.must(f"holdfast append long{'.' * 2000} && holdfast read --member 2")
    site.down(2)
    site.must("! grep write_dropped 2.log")
    site.must(f"""printf '[store]\\non_damage = "stop"\\n' >>{site.file(2)}""")
    newest = max((site.folder / "t-2/log").glob("*.log"))
    written = newest.read_bytes()
    newest.write_bytes(written[:written.rindex(b"....") - 1000].ljust(len(written), b"\0"))
    site.fails(f"holdfastd --config {site.file(2)}", 3, "had synced")
    site.must("rm t-2/log/SYNCED t-2/log/STATE")
    site.up(2)
    site.until(f"grep 'write_dropped.*{newest.name}' 2.log")


def missing_file(site):
    site.write()
    site.must("holdfast init --config t/member1 && rm t-1/log/CURRENT")
    for command in ("check", "dump"):
        site.fails(f"holdfast {command} t-1", 3, "CURRENT")


def damaged_identity(site):
    """`check` passes no directory that a start refuses for this file."""
    site.write()
    site.must("holdfast init --config t/member1 && cp t-1/identity sound && holdfast check t-1")
    for edit, code, says in (
        ("1s/fast/fest/", 3, "is damaged"),
        ("1s/[0-9]/9/", 4, "later release"),
        ("s/^cluster .*/cluster 5/", 3, "does not name the owner"),
        ("s/^member 1/member 2/", 3, "does not name the owner"),
        ("s/^member 1/member 257/", 3, "is damaged"),
        ("$d", 3, "is damaged"),
        ("d", 3, "is damaged"),
    ):
        site.must(f"sed '{edit}' sound >t-1/identity")
        site.fails("holdfastd --check --config t/member1", 4, "identity")
        for command in ("check", "dump"):
            site.fails(f"holdfast {command} t-1", code, says)
    site.must("rm t-1/identity && holdfast check t-1")


def sound_identities(site):
    """A founder, a recovered, a removed and a joined member, and a listener."""
    site.begin()
    site.replace(3, 4)
    site.new(5)
    site.lose_disk(2)
    site.works(1, 2, 4)
    site.must(f"holdfast read --at {site.address(105)}")
    site.down(1, 2, 3, 4, 5)
    for machine in range(1, 6):
        site.must(f"test -s t-{machine}/identity && holdfast check t-{machine}")


def no_coordinator(site):
    """Only the addresses for members change, so that all members answer clients."""
    site.begin()
    site.replace(3, 4)
    site.paste(1, 2, 4, "client")
    site.down(1, 2, 3, 4)
    for old, new in ((1, 5), (2, 6), (4, 7)):
        site.must(f"sed -i 's/{site.address(old)}/{site.address(new)}/' t/*/*.toml")
    site.up(1, 2, 4)
    advice = site.advice("holdfast status", "member move")
    site.fails("holdfast status", 7, "elect no coordinator")
    site.fails("holdfast doctor", 13, "Appends do not work")
    site.must(f"{advice} {WAIT}")
    site.works(1, 2, 4)


def other_spelling(site):
    site.begin()
    site.new(4)
    listed = site.address(4).replace("127.0.0.1", "localhost")
    site.must(f"holdfast member replace 3 {listed} {WAIT}")
    site.lose_disk(4)
    site.until("holdfast status | grep -o '`address = [^`]*`' >advice")
    line = (site.folder / "advice").read_text().split("`")[1]
    site.down(4)
    site.file(4).write_text(re.sub(r"(?m)^address = .*", line, site.file(4).read_text(), count=1))
    site.up(4)
    site.works(1, 2, 4)


def moved_member(site):
    """Its file also lists it in [[members]], at the old addresses."""
    site.begin()
    site.replace(3, 4)
    site.paste(4)
    site.down(4)
    text = site.file(4).read_text()
    for old in (4, 104):
        text = text.replace(site.address(old), site.address(old + 1), 1)
    site.file(4).write_text(text)
    site.up(4)
    site.until(f"holdfast member move 4 {site.address(5)} {site.address(105)} {WAIT}")
    site.works(1, 2, 4)


def unknown_member(site):
    site.begin()
    site.replace(3, 4)
    site.must(f"holdfast member replace 3 {site.address(4)} {WAIT}")
    site.fails(f"holdfast member replace 55 {site.address(4)} {WAIT}", 6, "there is no member 55")


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](Site(bash))
