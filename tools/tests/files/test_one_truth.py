"""`holdfast doctor FOLDER` finds each difference, and no command undoes an operator's edit."""

import json
import re

import pytest

from files_test import WAIT
from test_repeated_steps import REMOTE, Operator

AGREE = "0 problems, 0 warnings...agree..."


@pytest.fixture
def remote(shell):
    return Operator(shell, REMOTE)


def finding(operator, words):
    found = json.loads(operator.must("holdfast doctor t --json", f"...{words}..."))["findings"]
    matches = [each for each in found if words in each["text"]]
    assert matches, found
    return matches[0]


def test_differences_and_their_cures(remote):
    remote.running("--tls")
    remote.must("holdfast doctor t", AGREE)
    remote.must("""printf '[store]\\non_damage = "stop"\\n' >>etc/t-2.toml""")
    assert "store.on_damage" in finding(remote, "member2 runs without the changes")["text"]
    remote.script(finding(remote, "differs from t/member2/t-2.toml in store.on_damage")
                  ["commands"].splitlines()[:-1])
    remote.must("holdfast doctor t", AGREE)

    remote.must("holdfast renew-certificates t member1")
    remote.script([finding(remote, "member1 uses other certificates")["commands"]])
    remote.until("holdfast doctor t | grep agree")

    remote.must(f"holdfast new-member t {REMOTE}")
    remote.script([finding(remote, "member4 is no member, and does not answer")["commands"]])
    remote.until("holdfast doctor t | grep 'member4 runs as a listener'")
    remote.must(f"holdfast member replace 3 {REMOTE}:{remote.port + 3} {WAIT}")
    remote.stop("t-3")
    assert "delete t/member3" in finding(remote, "member3 is revoked")["next_step"]
    remote.must("rm -r t/member3")
    found = json.loads(remote.must("holdfast doctor t --json"))["findings"]
    remote.script([each.get("commands", "") for each in found])
    remote.must("holdfast doctor t", AGREE)
    remote.must("! grep -r founders t etc")

    remote.must("mv t/member2 elsewhere")
    finding(remote, "member 2 at")


def test_steps_of_new_cluster_that_were_lost(remote):
    steps = remote.new_cluster("--tls")
    remote.fails("holdfast new-cluster --name t db1", 4, "its steps are in t/.steps")
    assert remote.steps("cat t/.steps") == steps


def test_folder_of_another_cluster(remote):
    remote.running()
    remote.script(remote.prepare_restore())
    remote.fails("holdfast doctor t", 13, "another cluster than that of t answers")
    remote.must("holdfast doctor r", AGREE)
    remote.stop("t-1", "t-2", "t-3")
    remote.fails("holdfast doctor r", 13, "no machine of r answers")


def test_http_addresses_stay_as_edited(shell):
    local = Operator(shell, "127.0.0.1")
    local.running()
    local.script(local.steps("holdfast new-member t 127.0.0.1"))
    local.must("sed -i '/^http_address/s/127.0.0.1/127.0.0.2/' t/*/*.toml")
    local.must("sed -i '/^http_address/d' t/member2/*.toml")
    said = local.must("holdfast member config --write t/*/*.toml")
    assert "warning" not in said
    local.must("grep -c 'http_address = .127.0.0.2' t/member1/t-1.toml", "3")
    local.must(f"! grep :{local.port + 201} t/member2/t-2.toml")
    local.must("holdfast member config --config t/member1 | grep -c 127.0.0.2", "3")


def test_public_http(shell):
    shell.must("holdfast new-cluster --name t --public-http db1 DB1 db2")
    shell.must("grep http_address t/client/*.toml", '...db1:7201"...DB1:7202"...db2:7201"'
               .replace("7201", "...").replace("7202", "..."))
    shell.must("grep ^address t/client/*.toml | tr A-Z a-z | sort -u | wc -l", "3")


def test_a_new_cluster_has_its_roles_in_the_log_and_speaks_of_no_formats(shell):
    local = Operator(shell, "127.0.0.1")
    local.running("--tls")
    steps = local.steps("holdfast new-client t shop:append")
    assert steps[-1] in local.fails("holdfast new-client t shop:append", 4, "already exists")
    local.fails("holdfast append --config t/client-shop x", 6, "lacks the role append")
    local.script(steps + steps)
    local.script(local.steps("holdfast new-client t audit:read"))
    local.catch_up()
    local.must("holdfast append --config t/client-shop x && holdfast read --config t/client-audit")
    local.fails("holdfast read --config t/client-shop", 6, "lacks the role read")
    local.must("! grep -r shop t/member*/*.toml")
    said = "".join(local.must(f"holdfast {command}") for command in (
        "status", "doctor t", "doctor --config t/member1", "roles show", "retention show", "revoke",
        "member config", "member config --write t/*/*.toml", "backup --output b", "check-backup b",
        "prepare-restore t --input b --output r", "restore r"))
    assert not re.search(r"format|founders|upgrade", said), said


def test_changes_of_roles_say_whom_they_shut_out(shell):
    local = Operator(shell, "127.0.0.1")
    local.running("--tls --client shop:append --client audit:read")
    local.must(r"""sed 's/"audit"/"audit\\u00a0"/' t/member1/t-1.toml >t/member1/odd""")
    local.fails("holdfastd --check --config t/member1/odd", 2, "remove the spaces around it")
    local.must("holdfast roles set append shpo", '..."shop" may no longer append...')
    for name in ("'audit '", r"$'audit\r'", "'audit;shop'"):
        local.fails(f"holdfast roles set read {name}", 2, "matches only a certificate")
    local.must("holdfast roles add read --literal 'Shop, Inc.'", "read Shop, Inc., audit...")
    local.must("holdfast roles set administer ops", '..."t client", can no longer change...')
    said = local.fails("holdfast roles set administer 't client'", 6, "needs the role administer")
    assert "a member's file" in said
    local.must("holdfast roles add administer 't client' --config t/member1")
    local.catch_up("--config t/member1")
    assert "warning" not in local.must("holdfast roles add truncate 't client'")


def test_files_from_a_mac_are_passed_over(shell):
    shell.must("holdfast new-cluster --name t --tls --data $PWD --output f 127.0.0.1")
    shell.must(r"printf '\0\5' >f/member1/._t.toml")
    shell.must("holdfastd --check --config f/member1 && holdfast renew-certificates f")


@pytest.mark.parametrize("waits", ["", "store.on_damage"])
def test_only_changes_that_wait_for_a_restart_are_named_after_a_machine_has_joined(remote, waits):
    remote.running()
    remote.must(f"holdfast new-member t {REMOTE}")
    remote.script([finding(remote, "member4 is no member, and does not answer")["commands"]])
    remote.until("holdfast doctor t | grep 'member4 runs as a listener'")
    remote.must("""printf '[log]\\nlevel = "info"\\n' >>etc/t-4.toml""")
    if waits:
        remote.must("""printf '[store]\\non_damage = "stop"\\n' >>etc/t-4.toml""")
    remote.must("systemctl reload holdfastd@t-4")
    remote.until("grep certificates_read t-4.log")
    remote.must(f"holdfast member add {REMOTE}:{remote.port + 3} {WAIT}")
    remote.until("holdfast status | grep '^4 *VOTING'")
    found = json.loads(remote.must("holdfast doctor t --json"))["findings"]
    texts = [each["text"] for each in found if "runs without the changes" in each["text"]]
    assert [waits in text for text in texts] == ([True] if waits else [])
