"""`holdfast restore FOLDER`, and restores that stop before the end of their backup."""

import json

import pytest

from files_test import WAIT
from test_repeated_steps import REMOTE, Operator


@pytest.fixture
def local(shell):
    return Operator(shell, "127.0.0.1")


@pytest.fixture
def remote(shell):
    return Operator(shell, REMOTE)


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
    local.must(f"holdfast backup --output b {WAIT}")
    local.must(f"holdfast prepare-restore t --input b --output r {flag} {limit}",
               f"...2 later entries are left out, from position {bad['position']}, of "
               f"{bad['time']} on...")
    local.must("holdfast restore r && export HOLDFAST_CONFIG=r/client")
    local.must("holdfast retention show", f"...holds the positions from {bad['position']} on...")
    local.log = good
    local.has_all()
    local.must(f"holdfast backup --input b {flag} {limit} --output short")
    local.must("holdfast check-backup short", "short: intact, 1 entries...")


def test_the_prepared_folder_can_grow_while_the_old_cluster_runs(local):
    local.running("--tls")
    local.prepare_restore()
    local.must("holdfast new-client r shop:read")
    local.must("holdfast renew-certificates r && holdfast restore r")
    local.fails("holdfast new-client t shop:read", 6, "another cluster answers")


def test_another_program_for_machines_that_run(local):
    local.running()
    local.prepare_restore()
    local.must("holdfast restore r")
    local.must("holdfast restore r --program other 2>&1", "...member1 runs already...")


def test_the_member_can_read_its_files_whatever_the_umask(local):
    local.must("umask 077")
    local.running("--tls")
    local.prepare_restore()
    local.must("holdfast new-listener t 127.0.0.1")
    local.must("stat -c %a t r {t,r}/*1/*.key | sort -u", "600\n700\n")
    local.must("stat -c %a {t,r}/*1/*.{toml,pem} | sort -u", "644\n")


def test_commands_that_run_at_once_keep_apart(local):
    local.running("--tls")
    local.must("jobs=; for n in 1 2 3 4; do holdfast new-listener t 127.0.0.1 >/dev/null & "
               "jobs+=\" $!\"; done; wait $jobs; ls -d t/listener4")
    local.must("mkdir .u.part")
    local.fails("flock .u.part holdfast new-cluster --name u db1", 4, "another command writes")


def test_limits_that_leave_nothing(local):
    local.running()
    local.must(f"holdfast backup --output b {WAIT}")
    prepare = "holdfast prepare-restore t --input b --output r"
    local.fails(f"{prepare} --to 0", 2, "has no entry that is so early; its first is at position")
    local.fails(f"{prepare} --until yesterday", 2, "has no entry that is so early")
    local.fails(f"{prepare} --until nonsense", 2, "--until: ")
    local.fails("holdfast backup --to 1 --output c", 2, "--input")
    local.must("test ! -e r && test ! -e .r.part && test ! -e c")
    local.fails(f"{prepare} --to 99999999999", 2, "nothing would be left out")
    local.fails(f"{prepare} --until 2999-01-01", 2, "nothing would be left out")
    local.must(prepare)
    local.fails(prepare, 4, "go on with `holdfast restore r`")
    local.fails("holdfast restore t", 2, "is not from `holdfast prepare-restore`")
    local.fails("holdfast restore r/client", 2, "is not the folder of a machine")
    local.fails("holdfast restore r --input t/client/t-client.toml", 3, "no machine was changed")


def test_restore_that_a_later_one_has_overtaken(remote):
    remote.running()
    remote.prepare_restore(output="forgotten")
    remote.must("export HOLDFAST_CONFIG=t/client")
    remote.script(remote.prepare_restore())
    remote.append()
    before = remote.contents("etc/*")
    remote.fails("holdfast restore forgotten", 4, "with --replace if that cluster's data")
    assert remote.contents("etc/*") == before
    remote.has_all()
    remote.must("holdfast restore forgotten --replace && test -e t-1/old.2/log")


def test_edits_on_a_machine_survive(remote):
    remote.running()
    remote.must(r"""printf '[tunables]\nscrub_interval = "2d"\n' >>etc/t-1.toml""")
    remote.prepare_restore()
    remote.must(r"""printf '[tunables]\nscrub_interval = "3d"\n' >>r/member1/t-1.toml""")
    remote.fails("holdfast restore r", 6, "differs from r/member1/t-1.toml in tunables.scrub_")
    remote.must("sed -i /3d/d r/member1/t-1.toml")
    remote.must("holdfast restore r", "...keeps tunables.scrub_interval...")
    remote.must("grep -q 2d etc/t-1.toml")
    remote.must("holdfast doctor r", "0 problems, 0 warnings...")


def test_copy_of_the_folder_and_a_lost_disk(local):
    """The mark is wrong then, and the other members notice that."""
    local.running()
    local.prepare_restore()
    local.must("cp -a r copy && holdfast restore r")
    local.has_all()
    local.stop("t-2")
    local.must("rm -r t-2 && holdfast restore copy/member2")
    local.until("grep event=older_copy copy/member2/t-2.log")
    local.has_all()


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
