"""`holdfast restore FOLDER`: what it keeps and drops, and what becomes of clients and machines."""

import json

import pytest

from files_test import WAIT
from restore_testing import RESTORE, RestoreSite


@pytest.fixture
def local(shell):
    return RestoreSite(shell)


@pytest.mark.parametrize("flag", ["--to", "--until"])
def test_stops_before_a_bad_write(local, flag):
    local.running()
    good = local.log
    local.must("sleep 0.05")
    local.append()
    bad = json.loads(local.must("holdfast read --json | tail -1"))
    local.append()
    local.must(f"holdfast retention hold audit --from {bad['position'] + 1}")
    limit = bad["position"] - 1 if flag == "--to" else bad["time"]
    local.back_up()
    local.append()
    local.must(f"{RESTORE} {flag} {limit}",
               f"...The last entry that is kept is at position {good.split()[0]}, ..."
               f"2 later entries are left out, from position {bad['position']}, of "
               f"{bad['time']} on...drops 3 entries of the cluster, from position "
               f"{bad['position']} on...The old log is dropped from position ... to "
               f"{local.log.split()[-2]}....")
    local.must("holdfast retention show", f"...holds the positions from {bad['position']} on...")
    local.log = good
    local.has_all()
    local.must(f"holdfast backup --input b {flag} {limit} --output short")
    local.must("holdfast check-backup short", "short: intact, 1 entries...")


def test_later_holds_and_wider_limits_stay(local):
    local.running()
    local.must("holdfast retention set --size 1MiB --age 2d")
    local.must("holdfast retention hold early --from 1")
    local.back_up()
    local.must("holdfast retention release early && holdfast retention hold billing --from 1")
    local.must("holdfast retention set --size 50GiB --age 1d")
    local.must(RESTORE, "...The restored log has age 2d, size 50GiB, hold billing from 1, "
                        "hold early from 1....")
    kept = json.loads(local.must("holdfast retention show --json"))
    assert (kept["size_bytes"], kept["age_ms"]) == (50 << 30, 2 * 86_400_000)
    assert [hold["name"] for hold in kept["holds"]] == ["billing", "early", "restored"]


def test_running_clients_keep_their_files(local):
    local.running("--tls --client shop:append,read")
    local.must("cp -r t/client-shop shop && mkfifo lines")
    local.must("holdfast tail --config shop --from 0 >read 2>error & reader=$!")
    local.must(f"holdfast append --config shop {WAIT} <lines >written & writer=$!")
    local.must("exec 7>lines; echo bad >&7")
    local.until("grep bad read && test -s written")
    bad = int(local.must("cat written"))
    seen = local.must("cat read")
    local.back_up()
    local.must(f"{RESTORE} --to {bad - 1} 7>&-", "...Clients keep their files...")
    local.must("echo later >&7; exec 7>&-; wait $writer")
    local.must("wait $reader; echo $?", "6\n")
    local.must("cat error", "...was lost in a restore...")
    local.must("cat read", seen)
    local.log += local.must("tail -1 written").strip() + "\tlater\n"
    local.must("holdfast read --config shop", local.log)
    local.has_all()
    local.must("holdfast apply t", "...Nothing to do...")


def test_the_plan_changes_nothing(local):
    local.running()
    local.back_up()
    before = local.pids(), local.contents("t/**/*.toml")
    local.must("holdfast restore t --input b --dry-run", "...has no later entry so far...")
    local.fails("holdfast restore t --input b", 2, "add --yes")
    local.fails(f"{RESTORE} --to 0", 2, "has no entry that is so early; its first is at position")
    local.fails(f"{RESTORE} --until yesterday", 2, "has no entry that is so early")
    local.fails(f"{RESTORE} --until nonsense", 2, "--until: ")
    local.fails("holdfast backup --to 1 --output c", 2, "--input")
    local.fails(f"{RESTORE} --to 99999999999", 2, "nothing would be left out")
    local.fails(f"{RESTORE} --until 2999-01-01", 2, "nothing would be left out")
    local.fails("holdfast restore t", 2, "name a backup with --input")
    local.fails("holdfast restore t/client --input b", 2, "has no member's folder")
    local.fails("holdfast restore t --input t/client/t-client.toml", 3, "not a backup")
    local.fails(f"{RESTORE} client", 2, "is a client")
    local.fails(f"{RESTORE} member1 member1", 2, "is named twice")
    local.fails(f"{RESTORE} --skip member1 --skip member2", 2, "leaves no majority")
    assert (local.pids(), local.contents("t/**/*.toml")) == before
    local.must("test ! -e c && test ! -e t/restoring.backup")


def test_typed_again_it_drops_nothing(local):
    local.running()
    local.back_up()
    kept = local.log
    local.must(f"cp -a t copy && {RESTORE}")
    local.append()
    pids, restored = local.pids(), local.cluster_id()
    local.must(RESTORE, "The cluster is restored already...")
    local.fails(f"{RESTORE} member1", 6, f"add --instead-of {restored}")
    local.fails("holdfast restore copy --input b --yes", 4, f"--instead-of {restored}")
    local.fails("holdfast new-listener copy 127.0.0.1", 6, "answers at")
    assert local.pids() == pids
    local.has_all()

    again = f"{RESTORE} --instead-of {restored}"
    local.must(again, "...drops 2 entries...Clients keep their files...")
    local.log = kept
    local.append("--config copy/client")
    local.must(again, "The cluster is restored already...")
    local.has_all()
    local.must("test -e t-1/old.2/log")


def test_a_majority_with_empty_directories(local):
    local.running()
    local.back_up()
    local.stop(2, 3)
    said = local.must(f"cp -r t/client old && rm -r t-2 t-3 && {RESTORE}")
    assert "Clients will need new files" in said
    assert "Every client needs its new file from t, because the old cluster may still run" in said
    local.has_all()
    local.fails("holdfast read --config old", 6, "the cluster id differs")


def test_new_machines_while_the_old_majority_runs_on(local):
    local.running()
    local.back_up()
    local.must("cp -r t/client old && holdfast new-member t 127.0.0.1")
    local.must(f"{RESTORE} member4 --skip member2 --skip member3",
               "...Every client needs its new file from t...its members 2, 3 was not found...")
    local.must(f"holdfast append --config old {WAIT} elsewhere")
    local.has_all((4,))
    local.must("ls -d t/member*", "t/member4\n")


def test_a_new_machine_takes_the_place_of_a_lost_one(local):
    local.running("--tls")
    local.back_up()
    local.must("cp -r t/client old && holdfast new-member t 127.0.0.1 --replaces 3")
    local.stop(1, 2, 3)
    local.must(f"rm -r t-3 && {RESTORE}", "...member3: is left out...Clients keep their files...")
    local.must("grep -A1 '^..members' t/client/*.toml | grep ^id | xargs", "id = 1 id = 2 id = 4")
    local.append("--config old")
    local.has_all((1, 2, 4))
    local.must("holdfast apply t", "...Nothing to do...")


def test_an_old_machine_that_comes_back_is_shut_out(local):
    local.running()
    local.back_up()
    kept = local.log
    local.append()
    local.catch_up()
    local.stop(3)
    local.must("cp -r t/member3 old3")
    local.must(f"{RESTORE} --skip member3", "...Clients keep their files...When member3 can be...")
    local.log = kept
    local.must("holdfastd --config old3 2>old3.log & old=$!")
    local.until("grep 'cluster id differs' old3.log")
    local.has_all((1, 2))
    assert local.shell.run(f"holdfast read --at {local.address(103)} --deadline 1s")[0] != 0
    local.must("kill $old; wait $old; rm -r t-1/old.1 t-2/old.1")
    local.must(RESTORE, "...Still to restore: member3...Clients keep their files...")
    local.must("test -e t-3/old.1/log")
    local.has_all()


def test_listeners_follow_and_a_lost_disk_is_not_restored_again(local):
    local.running()
    local.must(f"holdfast new-listener t 127.0.0.1 && holdfast apply t --yes {WAIT}")
    local.back_up()
    local.must(RESTORE, "...listener1: a listener at...")
    local.has_all()
    local.must(f"holdfast read --at {local.address(104)}", local.log)
    # Nobody could tell `restore` that member 2 has voted.
    local.stop(1, 2, 3)
    local.must(f"rm -r t-2 && {RESTORE} && test ! -e t-2 && holdfast apply t --yes {WAIT}")
    local.until("grep event=registered t/member2/t-2.log")
    local.has_all()


def test_commands_that_run_at_once_keep_apart(local):
    local.running("--tls")
    local.must("jobs=; for n in 1 2 3 4; do holdfast new-listener t 127.0.0.1 >/dev/null & "
               "jobs+=\" $!\"; done; wait $jobs; ls -d t/listener4")
    local.must("mkdir .u.part")
    local.fails("flock .u.part holdfast new-cluster --name u db1", 4, "another command writes")


def test_a_position_beyond_the_end_is_refused(local):
    local.running()
    end = int(local.log.split()[0])
    for command in ("read", "read --local", "tail", "retention hold x"):
        local.fails(f"holdfast {command} --from 1000", 6, "beyond the end of the log")
    assert "x holds" not in local.must("holdfast retention show")
    local.must(f"holdfast read --from {end + 1}", "")
    local.must(f"holdfast tail --from {end + 1} >next 2>&1 &")
    local.append()
    local.until("grep entry next")
