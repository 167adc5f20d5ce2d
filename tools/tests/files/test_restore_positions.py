"""A restored log goes on above all old positions, and tells the readers of lost entries."""

import re

import pytest

from files_test import WAIT
from restore_testing import RestoreSite

REFUSED = 6


@pytest.fixture
def local(shell):
    site = RestoreSite(shell)
    site.running()
    return site


def last(site):
    return int(site.log.splitlines()[-1].split()[0])


def back_up(site, file):
    """Returns the end of the backup, and what it holds."""
    return site.back_up(file), site.log


def restore(site, file, flags=""):
    """Returns the end of the backup and the position at which the log goes on, as printed."""
    site.stop(1, 2, 3)
    said = site.must(f"holdfast restore t --input {file} --yes {flags}")
    site.await_members()
    told = re.search(r"ends at position (\d+), and the log goes on at position (\d+)", said)
    return int(told[1]), int(told[2])


def is_lost(site, position, end, resume):
    text = f"the backup ended at position {end}, and the log goes on at position {resume}"
    for command in ("read --from", "read --local --from", "tail --from", "retention hold x --from",
                    "truncate --to"):
        site.fails(f"holdfast {command} {position}", REFUSED, text)


def test_a_reader_of_lost_entries_is_told_and_others_go_on(local):
    local.must(f"holdfast append --key 7:1 keyed {WAIT} >keyed")
    local.log += local.must("cat keyed").strip() + "\tkeyed\n"
    end, kept = back_up(local, "b")
    for _ in range(3):
        local.append()
    saved = last(local) + 1
    told, resume = restore(local, "b")
    assert told == end and saved < resume < 2**53
    local.log = kept
    local.must(f"holdfast tail --from {end + 1} >tailed 2>&1 &")
    local.must(f"holdfast read --from {end + 1} && holdfast read --from {resume}", "")
    for _ in range(5):
        local.append()
    local.has_all()
    new = local.log[len(kept):]
    assert int(new.split()[0]) >= resume
    is_lost(local, saved, end, resume)
    local.fails(f"holdfast read --to {saved}", REFUSED, f"the backup ended at position {end}")
    local.must(f"holdfast read --from {end + 1}", new)
    local.must("holdfast read --since 1h", local.log)
    local.until(f"grep -q ^{last(local)} tailed")
    local.must("cat tailed", new)
    local.must("holdfast append --key 7:1 keyed 2>/dev/null | cmp - keyed")
    assert f"left out {end + 1} to {resume - 1}." in " ".join(local.must("holdfast status").split())

    local.must(f"holdfast retention hold exact --from {end + 1} && holdfast truncate --to {resume}")
    local.must(f"holdfast read --from {end + 1}", new)


def test_positions_rise_through_every_kind_of_restore(local):
    first_end, first_log = back_up(local, "b1")
    local.append()
    _, first = restore(local, "b1")
    local.log = first_log
    local.append()
    middle, middle_log = last(local), local.log
    local.append()
    saved = last(local) + 1

    # A rescue of the restored log, cut before its last entry.
    local.has_all()
    local.stop(1, 2, 3)
    local.must("holdfast dump t-1", f"...{first_log.split()[0]} ...")
    local.must("holdfast rescue read t-1 --output left && holdfast rescue merge left --output b2",
               "...entries of positions 0 to ...")
    local.must(f"holdfast restore t --input b2 --yes --to {middle}",
               "...Every client needs its new file from t, because the backup is rescued...")
    local.log = middle_log
    local.has_all()
    assert last(local) > saved
    local.fails(f"holdfast read --from {saved}", REFUSED, f"ended at position {middle},")
    is_lost(local, first_end + 2, first_end, first)

    # The first backup for a second time.
    highest = last(local)
    _, resume = restore(local, "b1", f"--instead-of {local.cluster_id()}")
    local.log = first_log
    local.has_all()
    assert last(local) >= resume > highest
    is_lost(local, highest, first_end, resume)


def test_a_long_log_is_read_and_copied_across_the_gap(local):
    fill = f"seq 6000 | holdfast append --in-flight 16 {WAIT} >/dev/null"
    local.must(f"{fill} && holdfast read >before")
    back_up(local, "b")
    restore(local, "b")
    local.must(f"{fill} && holdfast read >after")
    local.must("head -n 6001 after | cmp - before && wc -l <after", "12001\n")
    local.stop(2)
    local.must("rm -r t-2 && holdfastd --config t/member2 </dev/null &>2.log &")
    local.until("holdfast read --member 2 | cmp - after")
    local.must(f"holdfast backup --output again {WAIT}", "12001 entries of positions 0 to ...")
