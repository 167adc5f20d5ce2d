"""A restore that fails or is killed ends with a working cluster."""

import json

import pytest

from restore_testing import RESTORE, RestoreSite

pytestmark = pytest.mark.night("operations")

FAILS_ON_TRIAL = 'grep -qs on_trial -- "$@" && exit 1'


@pytest.fixture
def local(shell):
    site = RestoreSite(shell)
    site.running()
    site.back_up()
    return site


def kill_after(site, line):
    """The command may get a little further than the line, or even end."""
    site.must(f"mkfifo said; {RESTORE} >said & restore=$!; "
              f"{{ grep -qm1 '{line}' && {{ kill -9 $restore; wait $restore; true; }}; }} <said "
              "&& rm said")


def hold_in_trial(site):
    """Kills the restore when it starts the first machine, which does not come up."""
    site.program(1, 'grep -qs on_trial -- "$@" && kill -9 $(cat $SITE/pid) && exit 1')
    site.shell.run(f"export SITE=$PWD; bash -c 'echo $$ >pid; exec {RESTORE}'")
    site.must("rm t/member1/program && grep trial t/pending.toml")


def test_without_room_nothing_is_touched(local):
    local.append()
    # No disk has room for this reserve.
    local.must("""sed -i '$a [store]\\nreserve = "1000000GiB"' t/member[23]/*.toml""")
    before = local.pids(), local.contents("t/**/*.toml")
    said = local.fails(RESTORE, 11, "nothing was changed")
    assert "t-2: the restore needs" in said and "t-3: the restore needs" in said
    assert (local.pids(), local.contents("t/**/*.toml")) == before
    local.must("! ls -d t-?/restoring* t/restoring*")
    local.has_all()


@pytest.mark.parametrize("machine, members", [(3, ""), (1, "member1 member2")])
def test_the_old_cluster_is_put_back(local, machine, members):
    kept = local.log
    local.append()
    before = local.contents("t/**/*.toml")
    local.program(machine, FAILS_ON_TRIAL)
    said = local.fails(f"{RESTORE} {members}", 6, "The old cluster is back, with all its entries")
    assert f"member{machine}: stopping" in said and said.count("repeat") <= 1
    assert local.contents("t/**/*.toml") == before
    local.has_all()
    local.must(f"rm t/member{machine}/program && {RESTORE}", "...Clients keep their files...")
    local.log = kept
    local.has_all()


@pytest.mark.parametrize("line", ["member1: writing", "member3: writing", "member1: stopping",
                                  "member3: stopping", "member2: starting", "is restored"])
def test_killed_and_typed_again(local, line):
    kept = local.log
    local.append()
    local.must("cp -r t/client old")
    kill_after(local, line)
    local.must(RESTORE)
    local.log = kept
    local.append("--config old")
    local.has_all()
    local.must("echo t-?/old.*; test ! -e t/pending.toml", "t-1/old.1 t-2/old.1 t-3/old.1\n")


def test_an_unfinished_restore_can_be_undone(local):
    local.append()
    hold_in_trial(local)
    local.fails("holdfast apply t --yes", 6, "holdfast restore t")
    local.fails("holdfast status --deadline 1s", 7, "finish it with `holdfast restore t`")
    local.shell.run("holdfast status --deadline 1s --json >status.json")
    assert json.loads((local.folder / "status.json").read_text())
    local.must("holdfast restore t --dry-run",
               "...unfinished: that of b, up to position ...`holdfast restore t --undo`...")
    local.fails(f"{RESTORE} member1", 6, "another restore is under way")
    local.must("holdfast restore t --undo --yes", "...The old cluster is back...")
    local.has_all()


def test_entries_of_the_restored_cluster_are_never_undone(local):
    hold_in_trial(local)
    local.must("for n in 1 2 3; do holdfastd --config t/member$n 2>>$n.log & done")
    local.append("--config t/member1")
    local.fails("holdfast restore t --undo --yes", 7, "cannot be put back")
    local.must("holdfast restore t --yes")
    local.has_all()


def test_a_disk_that_is_lost_during_the_trial_is_not_restored_again(local):
    hold_in_trial(local)
    local.must("for n in 1 2 3; do holdfastd --config t/member$n 2>>$n.log & done")
    local.append("--config t/member1")
    local.stop(1, 2, 3)
    local.must(f"rm -r t-2 && {RESTORE}")
    local.until("grep event=registered t/member2/t-2.log")
    local.has_all()


def test_a_copy_of_the_folder_cannot_undo_a_finished_restore(local):
    local.append()
    kept = local.log.splitlines(keepends=True)[0]
    hold_in_trial(local)
    local.must(f"cp -a t copy && {RESTORE}")
    pids = local.pids()
    local.fails("holdfast restore copy --undo --yes", 6, "too late")
    assert local.pids() == pids
    local.log = kept
    local.has_all()
