#!/usr/bin/env python3
"""A writer and ten readers run through all that operators do: lifetime_test.py BIN story

The clients start once, with the file that lists the founders.  The operator types only commands of
docs/operate/, and those that messages name.
"""

import datetime
import json
import sys
import time

from files_test import WAIT
from page_testing import check, new_shell
from seeds_test import NamedSite

READERS = range(10)
MEMBERS, LISTENER = (4, 5, 6), 7
CLIENT = "--config first-client --deadline 10m"


def lines(site, file):
    return (site.folder / file).read_text().splitlines()


def start_clients(site):
    site.must("cp -r t/client first-client; touch positions")
    site.must("for ((n = 1;; n++)); do [ -e enough ] && break; echo $n; sleep 0.05; done | "
              f"tee sent | holdfast append {CLIENT} >positions 2>writer.log & writer=$!")
    for n in READERS:
        site.must(f"holdfast tail --from 0 {CLIENT} >read{n} 2>reader{n}.log &")


def all_go_on(site):
    """An entry that is sent from now on is acknowledged, and reaches every reader."""
    entry = len(lines(site, "sent")) + 2
    site.until(f"[ $(wc -l <positions) -ge {entry} ]")
    for n in READERS:
        site.until(f"[ $(wc -l <read{n}) -ge {entry} ]")


def all_warn(site, words):
    for n in READERS:
        site.until(f"tail -n 1 reader{n}.log | grep '{words}'")


def all_vote(site):
    rows = "".join(f"\n{member} VOTING ..." for member in MEMBERS)
    site.must("holdfast status", f"Appends work.\n...{rows}")


def replace_members(site):
    # This one does not hear of its removal.
    site.down(3)
    for old, new in zip((3, 2, 1), MEMBERS):
        site.replace(old, new)
        all_go_on(site)
    site.name(*MEMBERS)
    site.down(1, 2)
    site.must(f"mv t/member[123] .; holdfast apply t --yes {WAIT}")
    site.new(LISTENER)


def change_addresses(site):
    site.until(f"holdfast read --at {site.client_address(LISTENER)}")
    site.down(*MEMBERS, LISTENER)
    all_warn(site, "new entries may be late")
    site.network = "127.0.1"
    site.must("sed -i s/127.0.0/127.0.1/ t/*/*.toml")
    site.name(*MEMBERS)
    site.up(*MEMBERS, LISTENER)
    for n in MEMBERS:
        site.until(f"holdfast listeners --at {site.client_address(n)}")
    site.must(f"{site.advice('holdfast status', 'member move')} {WAIT}")


def return_removed(site):
    site.must("holdfastd --config member3 2>>3.log & pid[3]=$!")
    site.until("grep event=removed 3.log")
    site.must("holdfast status --config first-client", "Appends work...\n4 VOTING...")
    all_go_on(site)
    site.down(3)


def cut_off(site):
    """First the two machines answer nobody, then only clients."""
    site.must("kill -STOP ${pid[6]} ${pid[7]}")
    all_go_on(site)
    site.must("kill -CONT ${pid[6]} ${pid[7]}")
    site.down(6)
    plain = site.file(6).read_text()
    site.file(6).write_text(f'{plain}\n[listen]\naddress = "{site.address(8)}"\n')
    site.up(6)
    reset = f"holdfast listeners reset {site.client_address(LISTENER)} {site.address(9)}"
    site.until(f"{reset} --deadline 1s 2>&1 | grep 'keeps looking'")
    for n in (6, LISTENER):
        site.must(f"holdfast tail --from 0 --at {site.client_address(n)} &>at{n} & at[{n}]=$!")
    all_go_on(site)
    site.until("grep 'out of touch' at6 && grep 'out of touch' at7")
    site.must("kill ${at[@]}")
    site.must("holdfast status", "...no answer from member 6...")
    site.must(f"{site.advice('holdfast doctor --config t/member7', 'listeners reset')} {WAIT}")
    site.down(6)
    site.file(6).write_text(plain)
    site.up(6)


def wrong_clock(site):
    for days in (-1100, 1100):
        site.down(5)
        site.must(f"LD_PRELOAD=$LD_PRELOAD:{site.library('clock_ahead')} CLOCK_AHEAD_DAYS={days} "
                  "holdfastd --config t/member5 2>>5.log & pid[5]=$!")
        site.must("holdfast status", "Appends work.\n...The clock of member 5 is...")
        for coordinator in (5, 4):
            site.until(f"holdfast hand-over --to {coordinator} | grep -x {coordinator}")
            all_go_on(site)


def compare(site, began):
    """Ends the writer, and returns the log."""
    site.must("touch enough; wait $writer")
    log = ["\t".join(pair) for pair in zip(lines(site, "positions"), lines(site, "sent"),
                                           strict=True)]
    for n in READERS:
        site.until(f"[ $(wc -l <read{n}) -ge {len(log)} ]")
        check(lines(site, f"read{n}") == log, f"reader {n} has each entry once, at its position")
    for n in (*MEMBERS, LISTENER):
        site.must(f"holdfast read --at {site.client_address(n)}", "\n".join(log))
    for entry in map(json.loads, site.must("holdfast read --json").splitlines()):
        stamp = datetime.datetime.fromisoformat(entry["time"]).timestamp()
        check(abs(stamp - began) < 86_400, f"the wrong clock has left no mark: {entry}")
    return log


def restore(site, log):
    site.must(f"holdfast retention hold billing --from 9 {WAIT}")
    site.must(f"holdfast backup --output t.backup {WAIT}")
    # The listener was made as a member that never joined.
    site.must(f"mv t/member{LISTENER} t/listener1; rm t/pending.toml")
    site.must("holdfast restore t --input t.backup --yes")
    position = site.must(f"holdfast append new {CLIENT} 2>/dev/null").strip()
    site.must("holdfast read | head -n -1", "\n".join(log))
    kept = json.loads(site.must(f"holdfast retention show --json {WAIT}"))
    holds = {hold["name"]: hold["from"] for hold in kept["holds"]}
    check((kept["age_ms"], kept["size_bytes"], holds["billing"]) == (7 * 86_400_000, 1 << 30, 9),
          f"the settings are there: {kept}")
    for n in READERS:
        site.until(f"grep -q new read{n}")
        check(lines(site, f"read{n}") == [*log, f"{position}\tnew"], f"reader {n} goes on")


def story(site):
    began = time.time()
    site.begin()
    site.must(f"holdfast retention set --age 7d --size 1GiB {WAIT}")
    start_clients(site)
    for step in (replace_members, change_addresses, return_removed, cut_off, wrong_clock):
        print(step.__name__, flush=True)
        step(site)
        all_vote(site)
        all_go_on(site)
    log = compare(site, began)
    restore(site, log)
    print(f"{len(log)} entries acknowledged, none lost or doubled at {len(READERS)} readers; each "
          "reader kept up or warned; the restore kept entries and settings; old clients went on")


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](NamedSite(bash))
