"""Commands go on, and tell the truth, while one member fails them."""

import json
import subprocess

import pytest

from applied import Applied
from files_test import WAIT


@pytest.fixture
def local(shell):
    return Applied(shell)


def test_a_backup_goes_on_at_another_member(local, programs):
    local.running()
    local.must("head -c 9M /dev/urandom | base64 -w 10000 | holdfast append --in-flight 50 >ends")
    local.must("holdfast read >before && holdfast catchup --member 1")
    # The backup reads from member 1, and waits at its first page for the reader of its pipe.
    backup = subprocess.Popen([programs / "holdfast", "backup", "--config", "t/client", "--output",
                               "-"], cwd=local.folder, stdout=subprocess.PIPE)
    head = backup.stdout.read(1)
    local.stop("t-1")
    (local.folder / "b").write_bytes(head + backup.stdout.read())
    assert backup.wait() == 0
    entries = json.loads(local.must("holdfast check-backup --json b"))["entries"]
    assert entries == len((local.folder / "before").read_bytes().splitlines())


def test_status_counts_a_member_that_refuses_the_caller(local):
    local.running("--tls")
    local.must("holdfast hand-over --to 1 && holdfast new-cluster --name u --tls 127.0.0.1")
    local.must("cp u/member1/u-clients.pem t/member2/t-clients.pem")
    local.must(f"kill -HUP {local.processes()['t-2']}")
    local.until("holdfast status | grep 'Appends work, but this client cannot talk to member 2'")
    local.stop("t-3")
    local.until("holdfast status | grep 'Start member 3,'")
    local.must("holdfast status", "Appends work; one more failure stops them...")
    local.append()


def test_replace_that_is_killed_while_it_waits(local):
    local.running()
    local.must("holdfast new-member t 127.0.0.1")
    replace = f"holdfast member replace 3 {local.address(4)} {WAIT}"
    local.shell.run(f"timeout -s KILL 0.5 {replace}")
    local.must(f"{replace} >said 2>&1 & again=$!")
    local.up(4)
    local.must("wait $again && cat said", "...members: 1, 2, 4")
