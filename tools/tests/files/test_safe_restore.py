"""A restore lets nobody back in, and stops no machine before it can succeed."""

import pytest

from files_test import WAIT
from test_repeated_steps import REMOTE, Operator

CLIENTS = "--tls --client shop:append,read --client gone:read"


@pytest.fixture
def local(shell):
    return Operator(shell, "127.0.0.1")


@pytest.fixture
def remote(shell):
    return Operator(shell, REMOTE)


def shut_out_after_a_backup(site):
    """Afterwards `shop` may only append, and `gone` is revoked."""
    site.running(CLIENTS)
    site.must(f"holdfast roles set administer 't client' {WAIT}")
    site.must(f"holdfast roles set read shop gone {WAIT} && holdfast roles set append shop")
    site.must(f"holdfast backup --output b {WAIT}")
    site.must(f"holdfast roles set read gone {WAIT} && holdfast revoke t/client-gone {WAIT}")


def client_of_restored(site, name):
    """Its owner can learn the new id, which is no secret."""
    site.must(f"cp -r t/{name} {name} && cp r/client/t-client.toml {name}")
    return name


def test_the_roles_are_those_of_the_old_cluster(local):
    shut_out_after_a_backup(local)
    local.must("holdfast prepare-restore t --input b --output r")
    local.fails("holdfast restore r --input b", 4, "is not the backup of this restore")
    local.must("holdfast restore r && test ! -e r/client-gone")
    local.must(f"holdfast append --config r/client-shop {WAIT} x")
    local.fails("holdfast read --config r/client-shop", 6, "not_allowed")
    assert local.shell.run(f"holdfast read --config {client_of_restored(local, 'client-gone')}")[0]


def test_without_the_old_cluster_only_the_administrator_gets_in(local):
    shut_out_after_a_backup(local)
    local.stop("t-1", "t-2", "t-3")
    local.must("holdfast prepare-restore t --input b --output r",
               "...not in force...The backup gives read to: gone, shop...")
    local.must("holdfast restore r && export HOLDFAST_CONFIG=r/client")
    local.must("holdfast read", local.log)
    for command in ("read", "append x"):
        local.fails(f"holdfast {command} --config r/client-shop", 6, "not_allowed")
    local.must(f"holdfast roles set read shop gone {WAIT}")
    local.until("holdfast read --config r/client-shop")
    assert local.shell.run(f"holdfast read --config {client_of_restored(local, 'client-gone')}")[0]


def test_a_machine_that_is_left_out_loses_its_key(local):
    local.running("--tls")
    local.must(f"holdfast backup --output b {WAIT}")
    local.must("holdfast prepare-restore t member1 --input b --output r && holdfast restore r")
    local.must("holdfast revoke --config r/client | grep -o 't member.*' | sort",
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
    local.fails("holdfast restore --config u/member1 --input b", 6, "has roles, which need TLS")
    local.must("holdfast restore --config u/member1 --input b --yes")
    local.must("holdfastd --config u/member1 2>u.log &")
    local.until("holdfast append --config u/client x")


def test_the_backup_of_another_cluster(local):
    local.running()
    local.must(f"holdfast backup --output b {WAIT} && holdfast new-cluster --name u 127.0.0.1")
    prepare = "holdfast prepare-restore u --deadline 1ms --input b --output r"
    local.fails(prepare, 6, "b is the backup of t with the id")
    local.must(f"test ! -e r && {prepare} --yes")


def test_the_old_folder_does_not_replace_the_restored_cluster(local):
    local.running()
    local.script(local.prepare_restore())
    local.append()
    local.must("holdfast prepare-restore t --input r.backup --output s", "...add --replace...")
    local.fails("holdfast restore s", 4, "with --replace")
    local.has_all()
    local.must("holdfast restore s --replace && test -e t-1/old.2/log")


@pytest.mark.parametrize("host", ["127.0.0.1", REMOTE], ids=["local", "ssh"])
def test_no_machine_stops_unless_all_have_room(shell, host):
    site = Operator(shell, host)
    site.running()
    site.prepare_restore()
    site.must("export HOLDFAST_CONFIG=t/client")
    before = site.contents("etc/*.toml")
    # No disk has room for this reserve.
    site.must("""sed -i '$a [store]\\nreserve = "1000000GiB"' r/member[23]/*.toml""")
    for folder in ("r", "r/member1"):
        said = site.fails(f"holdfast restore {folder}", 11, "no machine was stopped")
        assert "t-3: the restore needs" in said
    assert site.contents("etc/*.toml") == before
    site.has_all()


def test_a_failure_stops_no_further_machine(remote):
    remote.running()
    remote.prepare_restore()
    remote.must("export HOLDFAST_CONFIG=t/client; echo 'disable.*t-1' >dropped")
    remote.fails("holdfast restore r", 7, "no further machine was stopped")
    remote.append()
    remote.must("for file in etc/t-?.toml; do holdfastd --check --config $file || exit; done")
    remote.must("rm dropped && holdfast restore r", "...The restored cluster works...")
