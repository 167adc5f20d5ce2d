"""Old copies of a folder, skipped machines and wrong programs do no harm to a cluster."""

import pytest

from applied import APPLY, ONE_FILE, applied_site  # noqa: F401
from restore_testing import RESTORE, RestoreSite
from test_restore_by_ssh import remote  # noqa: F401

pytestmark = pytest.mark.night("operations")

CHANGE = "holdfast renew-certificates t --change-authority --yes"


def test_a_commit_that_a_copy_has_undone(remote):  # noqa: F811
    remote.append()
    remote.must("echo 'step commit' >unreachable")
    remote.fails(RESTORE, 7, "can no longer be undone")
    remote.must("""rm unreachable; cp -a t copy; sed -i '/^"\\?next/s/commit/trial/' copy/pend*""")
    remote.must("holdfast restore copy --undo --yes", "...The old cluster is back...")
    remote.append()
    remote.fails("holdfast restore t --yes", 6, "has undone that restore")
    remote.must("test ! -e t/pending.toml")
    remote.has_all()


def test_an_old_copy_does_not_bring_its_authorities_back(remote):  # noqa: F811
    remote.must(f"cp -a t old && {CHANGE}")
    remote.must(CHANGE)
    files = remote.contents("etc/holdfast/*")
    remote.fails("holdfast apply old --yes", 6, "runs with other authorities")
    remote.must("holdfast apply old member1 --dry-run", "...member1 ...certificates...")
    assert remote.contents("etc/holdfast/*") == files


def test_a_wrong_program_stops_no_machine(remote):  # noqa: F811
    pids = remote.pids()
    remote.must("echo /no/such >t/member3/program")
    remote.fails(RESTORE, 2, "is no program on this machine")
    remote.program(3, "exit 2")
    remote.fails(RESTORE, 2, "refuses the new file")
    assert remote.pids() == pids


def test_the_new_members_swap_first_and_the_others_stay_revoked(shell):
    local = RestoreSite(shell)
    local.running("--tls")
    local.back_up()
    said = local.must(f"{RESTORE} member3")
    assert said.index("member3: stopping") < said.index("member1: stopping")
    local.stop(3)
    local.must(f"{RESTORE} --instead-of {local.cluster_id()}")
    local.must("holdfast revoke --config t/client | grep -cE '^[0-9a-f]{64}'", "2\n")


def test_a_machine_that_has_missed_two_restores(shell):
    local = RestoreSite(shell)
    local.running()
    local.stop(3)
    for _ in range(2):
        local.back_up()
        local.must(f"{RESTORE} --skip member3")
    local.must("holdfast restore t --yes")
    local.has_all()


def test_the_authorities_change_only_at_a_majority(site):
    site.running(ONE_FILE)
    before = site.snapshot()
    site.fails(f"{CHANGE} --skip member2 --skip member3", 6, "needs a majority")
    assert site.snapshot() == before
    site.must("holdfast new-member t 127.0.0.1 --replaces 3")
    site.fails(f"{CHANGE} --skip member4", 6, "member4 has not joined yet")


def test_a_replacement_that_cannot_happen_is_not_promised(site):
    site.running()
    site.must("holdfast new-member t 127.0.0.1 --replaces 3")
    said = site.apply("--skip member4", "...member3 stays a member...")
    assert "stop member3" not in said
    site.stop("t-3")
    site.must("cp -a t-3 former")
    site.apply()
    site.must("holdfast new-member t 127.0.0.1 --replaces 4 && mv former t-5")
    site.fails(APPLY, 6, "has the data of a former member")


def test_a_first_start_that_founds_nothing_names_the_cure(site):
    site.write()
    site.must("touch t/member2/t-2.log")
    site.fails("holdfast apply t --yes --deadline 2s", 7, "holdfast init --running")
