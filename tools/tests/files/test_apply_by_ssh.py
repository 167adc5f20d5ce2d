"""`holdfast apply` at other machines, with stand-ins for ssh and systemctl."""

import pytest

from applied import APPLY, NOTHING
from test_restore_by_ssh import remote  # noqa: F401

pytestmark = pytest.mark.night("operations")


def test_an_edit_on_a_machine_is_shown_and_kept_once(remote):  # noqa: F811
    remote.must(r"""printf '[store]\non_damage = "stop"\n' >>etc/holdfast/t-2.toml""")
    remote.must("holdfast renew-certificates t && echo t-3 >unreachable")
    files = remote.contents("etc/holdfast/*")
    remote.fails(APPLY, 7, "add --skip member3")
    assert remote.contents("etc/holdfast/*") == files
    remote.must(f"{APPLY} --skip member3", """...restart member2 ...store.on_damage is "stop" on \
the machine, and becomes unset...""")
    remote.must("grep -l on_damage etc/holdfast/*", "etc/holdfast/t-2.toml.previous")
    remote.must(f"rm unreachable && {APPLY}", "The plan for t:\n give member3 ...Done.")
    remote.must(APPLY, NOTHING)
    remote.has_all()


def test_a_machine_that_is_not_reached_is_replaced(remote):  # noqa: F811
    remote.stop(3)
    remote.must("echo t-3 >unreachable")
    for _ in range(2):
        remote.must("holdfast new-member t LOCALHOST --replaces 3", "t/member4 is for ...")
    said = remote.must(APPLY, "...if it can be reached...cannot be reached, and is left as it is; "
                       "the key of member3 is revoked...revoked the old key...")
    assert "ssh" not in said
    remote.has_all((1, 2, 4))
    remote.must(APPLY, NOTHING)
