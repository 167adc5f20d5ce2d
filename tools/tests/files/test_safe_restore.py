"""A restore lets nobody back in, and takes no other cluster's backup by mistake."""

import pytest

from files_test import WAIT
from restore_testing import RESTORE, RestoreSite

CLIENTS = "--tls --client shop:append,read --client gone:read"


@pytest.fixture
def local(shell):
    return RestoreSite(shell)


def shut_out_after_a_backup(site):
    """Afterwards `shop` may only append, and `gone` is revoked."""
    site.running(CLIENTS)
    site.must(f"holdfast roles set administer 't client' {WAIT}")
    site.must(f"holdfast roles set read shop gone {WAIT} && holdfast roles set append shop")
    site.must(f"holdfast backup --output b {WAIT}")
    site.must(f"holdfast roles set read gone {WAIT} && holdfast revoke t/client-gone {WAIT}")


def test_the_roles_are_those_of_the_old_cluster(local):
    shut_out_after_a_backup(local)
    local.must(f"cp -r t/client-gone gone && {RESTORE}")
    local.must(f"holdfast append --config t/client-shop {WAIT} x")
    local.fails("holdfast read --config t/client-shop", 6, "not_allowed")
    for file in ("gone", "t/client-gone"):
        local.fails(f"holdfast read --config {file} --deadline 1s", 7, "revoked")


def test_without_the_old_cluster_only_the_administrator_gets_in(local):
    shut_out_after_a_backup(local)
    local.stop(1, 2, 3)
    local.must(f"cp -r t/client-gone gone && {RESTORE}",
               "...not in force...The backup gives read to: gone, shop...")
    local.must("holdfast read", local.log)
    for command in ("read", "append x"):
        local.fails(f"holdfast {command} --config t/client-shop", 6, "not_allowed")
    local.must(f"holdfast roles set read shop gone {WAIT}")
    local.until("holdfast read --config t/client-shop")
    for file in ("gone", "t/client-gone"):
        local.fails(f"holdfast read --config {file} --deadline 1s", 7, "revoked")


def test_a_machine_that_is_left_out_loses_its_key(local):
    local.running("--tls")
    local.must(f"holdfast backup --output b {WAIT}")
    local.must(f"{RESTORE} member1")
    assert local.pids()[1:] == [0, 0]
    local.must("holdfast revoke --config t/client | grep -o 't member.*' | sort",
               "t member 2\nt member 3\n")


def new_member_file(site, flags):
    site.must(f"holdfast new-cluster --name u --port {site.port + 4} --data $PWD/d {flags} "
              "127.0.0.1 && mkdir d")
    said = site.fails("holdfast restore --config u/member1 --input b --yes", 4, "write id = ")
    new_id = said.partition("write id = ")[2].split()[0]
    site.must(f"sed -i '0,/^id = .*/s//id = {new_id}/' u/*/*.toml")


def test_without_a_folder_no_client_gets_in(local):
    shut_out_after_a_backup(local)
    new_member_file(local, "--tls --client shop:read")
    local.must("holdfast restore --config u/member1 --input b", "...not in force...")
    local.must("holdfastd --config u/member1 2>u.log &")
    local.until("holdfast read --config u/member1")
    local.fails("holdfast read --config u/client-shop", 6, "not_allowed")
    local.must(f"holdfast roles set read shop --config u/member1 {WAIT}")
    local.must("holdfast read --config u/client-shop", local.log)


def test_roles_are_not_dropped_for_want_of_tls(local):
    shut_out_after_a_backup(local)
    new_member_file(local, "")
    local.fails(f"holdfast restore u --input b --yes --instead-of {local.cluster_id('u')}", 6,
                "add --drop-roles")
    local.fails("holdfast restore --config u/member1 --input b", 6, "has roles, which need TLS")
    local.must("holdfast restore --config u/member1 --input b --yes")
    local.must("holdfastd --config u/member1 2>u.log &")
    local.until("holdfast append --config u/client x")


def test_the_backup_of_another_cluster(local):
    local.running()
    local.back_up()
    local.must(f"holdfast new-cluster --name u --port {local.port + 4} --data $PWD/d 127.0.0.1")
    restore = "holdfast restore u --input b --yes"
    local.fails(restore, 6, "b is the backup of t with the id")
    restore += f" --instead-of {local.cluster_id('u')}"
    local.must(restore, "...Every client needs its new file from u, because the backup is...")
    local.must("export HOLDFAST_CONFIG=u/client")
    local.append()
    local.must(restore, "The cluster is restored already...")
    local.has_all((1,))
    local.must("holdfast apply u", "...Nothing to do...")
