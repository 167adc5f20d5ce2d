"""Readers and listeners in `status`, and small warnings of the command line."""

import json

import pytest

from applied import Applied
from files_test import WAIT


@pytest.fixture
def local(shell):
    operator = Applied(shell)
    operator.running("--tls --client shop:append --client audit:read")
    return operator


def readers(operator):
    return json.loads(operator.must("holdfast status --readers --json"))["readers"]


def test_readers(local):
    local.must("holdfast status --readers", "No reader is connected.")
    local.fails("holdfast status --readers --config t/client-shop", 6, "lacks the role read")
    local.follow("holdfast new-listener t 127.0.0.1")
    local.until(f"holdfast read --at {local.address(104)}")
    local.must(f"holdfast tail --from 1 --at {local.address(104)} --config t/client-audit >seen & "
               "reader=$!")
    local.until("grep entry seen && "
                "holdfast status --readers | grep 'audit .* listener .* 0  *[0-9]* s ago'")
    local.must("kill -STOP $reader; seq 50 | holdfast append")
    local.wait(lambda: [each["behind"] for each in readers(local)] == [50], "the reader is behind")
    assert readers(local)[0]["address"].startswith("127.0.0.1:")
    local.must("kill -9 $reader")
    local.until("holdfast status --readers | grep 'No reader'")
    local.stop("t-3")
    local.fails("holdfast status --readers --deadline 2s", 7, "readers may be missing: member 3")


def test_listener_that_has_gone(local):
    local.must("holdfast new-listener t 127.0.0.1")
    for is_for_good in (False, True):
        local.apply()
        local.until("holdfast status >said && grep '1 listener learns' said && ! grep Listen said")
        local.stop("t-listener1")
        local.until(f"holdfast status | grep 'Listener {local.address(4)} has learned from no'")
        (gone,) = json.loads(local.must("holdfast status --json"))["gone_listeners"]
        assert gone["address"] == local.address(4)
        if is_for_good:
            local.must(f"holdfast listeners kick {local.address(4)}", "...reported as gone")
            local.must("! holdfast status | grep Listener")


def test_a_removed_member_is_no_listener_that_has_gone(local):
    local.must(f"holdfast member remove 3 --two --keep-key {WAIT}")
    local.until("holdfast status | grep '1 listener learns'")
    local.stop("t-3")
    local.until("! holdfast status | grep 'listener learns'")
    assert json.loads(local.must("holdfast status --json"))["gone_listeners"] == []


def test_listener_without_an_upstream_is_not_called_empty(local):
    local.follow("holdfast new-listener t 127.0.0.1")
    local.until(f"holdfast read --at {local.address(104)}")
    local.stop("t-1", "t-2", "t-3")
    local.until("holdfast doctor --json --deadline 0.2s --config t/listener1 >said; "
                "grep 'is a listener without an upstream' said")
    local.must("! grep EMPTY said")


@pytest.mark.parametrize("flags", ["", "--in-flight 8"])
def test_key_that_is_used_again(local, flags):
    append = f"holdfast append --key 5:1 {flags}"
    first = local.must(f"seq 3 | {append}")
    assert local.must(f"seq 3 | {append}") == first
    assert "at line 2" in local.fails(f"printf '1\\nother\\n' | {append}", 6, "other bytes")
    local.fails(f"echo other | {append} --config t/client-shop", 6, "other bytes")


def test_catchup_waits_for_members_that_start(local):
    local.stop("t-1", "t-2", "t-3")
    local.fails("holdfast catchup", 7, "refused")
    local.must("for n in 1 2 3; do (sleep 1; exec holdfastd --config t/member$n 2>>$n.log) & done")
    local.must(f"holdfast catchup {WAIT}")
