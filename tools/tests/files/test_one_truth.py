"""The folder, the machines and the log agree, and no command undoes an operator's edit."""

import re

import pytest

from applied import APPLY, NOTHING, applied_site  # noqa: F401
from files_test import WAIT


def test_a_second_new_cluster_names_the_next_command(site):
    site.write()
    site.fails("holdfast new-cluster --name t 127.0.0.1", 4, "run `holdfast apply`")


def test_http_addresses_stay_as_edited(site):
    site.running()
    site.must("sed -i '/^http_address/s/127.0.0.1/127.0.0.2/' t/*/*.toml")
    site.must("holdfast member config --config t/member1 | grep -c 127.0.0.2", "3")
    site.must("sed -i '/^http_address/d' t/member1/*.toml")
    site.must("for n in 2 3; do holdfast new-member t 127.0.0.1 --replaces $n; done")
    site.apply(shown="...write the members' addresses into the file of member1...")
    site.must(f"! grep :{site.port + 200} t/member1/t-1.toml")


def test_an_address_that_contradicts_the_log_is_refused(site):
    site.running()
    site.must(f"sed -i 's/:{site.port + 1}\"/:{site.port + 5}\"/' t/member2/*.toml")
    site.fails(APPLY, 6, f"the log has {site.address(2)} for member 2")


def test_public_http(shell):
    shell.must("holdfast new-cluster --name t --public-http db1 DB1 db2")
    shell.must("grep http_address t/client/*.toml", '...db1:7201"...DB1:7202"...db2:7201"'
               .replace("7201", "...").replace("7202", "..."))
    shell.must("grep ^address t/client/*.toml | tr A-Z a-z | sort -u | wc -l", "3")


def test_a_new_cluster_speaks_of_no_formats(site):
    site.running("--tls")
    said = "".join(site.must(f"holdfast {command}") for command in (
        "status", "apply t", "doctor --config t/member1", "roles show", "retention show", "revoke",
        "member config", "backup --output b", "check-backup b", "restore t --input b --yes"))
    assert not re.search(r"format|founders|upgrade", said), said


def test_changes_of_roles_say_whom_they_shut_out(site):
    site.running("--tls --client shop:append --client audit:read")
    site.must(r"""sed 's/"audit"/"audit\\u00a0"/' t/member1/t-1.toml >t/member1/odd""")
    site.fails("holdfastd --check --config t/member1/odd", 2, "remove the spaces around it")
    site.must("holdfast roles set append shpo", '..."shop" may no longer append...')
    for name in ("'audit '", r"$'audit\r'", "'audit;shop'"):
        site.fails(f"holdfast roles set read {name}", 2, "matches only a certificate")
    site.must("holdfast roles add read --literal 'Shop, Inc.'", "read Shop, Inc., audit...")
    site.must("holdfast roles set administer ops", '..."t client", can no longer change...')
    said = site.fails("holdfast roles set administer 't client'", 6, "needs the role administer")
    assert "a member's file" in said
    site.must("holdfast roles add administer 't client' --config t/member1")
    site.catch_up("--config t/member1")
    assert "warning" not in site.must("holdfast roles add truncate 't client'")


def test_files_from_a_mac_are_passed_over(shell):
    shell.must("holdfast new-cluster --name t --tls --data $PWD --output f 127.0.0.1")
    shell.must(r"printf '\0\5' >f/member1/._t.toml")
    shell.must("holdfastd --check --config f/member1 && holdfast renew-certificates f")


@pytest.mark.parametrize("waits", ["", "store.on_damage"])
def test_only_changes_that_wait_for_a_restart_are_named_after_a_machine_has_joined(site, waits):
    site.running()
    site.must("holdfast new-member t 127.0.0.1 && holdfastd --config t/member4 2>4.log &")
    site.until("grep event=ready 4.log")
    site.edit('[log]\nlevel = "info"' + ('\n[store]\non_damage = "stop"' if waits else ""), 4)
    site.must(f"kill -HUP {site.processes()['t-4']}")
    site.until("grep certificates_read 4.log")
    site.must(f"holdfast member add {site.address(4)} {WAIT}")
    site.until("holdfast status | grep '^4 *VOTING'")
    shown = f"...restart member4 ...{waits})" if waits else NOTHING
    site.must("holdfast apply t --dry-run", shown)
