"""`holdfast restore FOLDER` at other machines, with stand-ins for ssh and systemctl."""

import pathlib
import sys

import pytest

from restore_testing import RESTORE, RestoreSite

pytestmark = pytest.mark.night("operations")

# The machines share the folder `etc`.  A call that matches a line of `unreachable` fails, and a
# call that matches a line of `dropped` loses its connection when its work is done.
SSH = """while [ "$1" != -- ]; do shift; done; shift 2
grep -qsf unreachable <<<"$*" && exit 255
export HOLDFAST_ETC=$PWD/etc
grep -qsf dropped <<<"$*" || exec "$@"
"$@" >/dev/null
exit 255"""
SYSTEMCTL = pathlib.Path(__file__).with_name("stand_in_systemctl.py")


class RemoteSite(RestoreSite):
    def host(self, n):
        """holdfast takes this name for another machine.  It leads to loopback."""
        return "LOCALHOST"


@pytest.fixture
def remote(shell):
    site = RemoteSite(shell)
    site.must("mkdir bin etc; export PATH=$PWD/bin:$PATH")
    for name, script in (("ssh", SSH), ("systemctl", f'exec {sys.executable} -S {SYSTEMCTL} "$@"')):
        (site.folder / "bin" / name).write_text(f"#!/bin/bash\n{script}\n")
        (site.folder / "bin" / name).chmod(0o755)
    site.running("--tls")
    site.back_up()
    return site


def test_failures_leave_the_old_cluster_working(remote):
    remote.append()
    pids, files = remote.pids(), remote.contents("etc/holdfast/*.toml")
    for step in ("look", "stage"):
        remote.must(f"echo '{step} .*t-3' >unreachable")
        remote.fails(RESTORE, 7, "member3: ssh has failed")
        remote.must("! ls -d t-?/restoring* t/pending.toml")
        assert remote.pids() == pids
    remote.must("rm unreachable; echo 'swap .*t-2' >dropped")
    remote.fails(RESTORE, 7, "The old cluster is back")
    assert remote.contents("etc/holdfast/*.toml") == files
    remote.has_all()


def test_a_machine_goes_away_after_it_was_stopped(remote):
    remote.append()
    remote.must(r"echo 'step \(install\|stop\|discard\|put-back\) .*t-3' >unreachable")
    remote.fails(RESTORE, 7, "the old cluster is back, except on these machines")
    remote.append()
    remote.must("rm unreachable && holdfast restore t --yes", "...The old cluster is back...")
    remote.has_all()


def test_a_machine_goes_away_at_the_commit(remote):
    kept = remote.log
    remote.append()
    remote.must(r"""printf '[tunables]\nscrub_interval = "2d"\n' >>etc/holdfast/t-1.toml""")
    remote.must("cp -r t/client old; echo 'commit .*t-[23]' >unreachable")
    said = remote.fails(RESTORE, 7, "can no longer be undone")
    assert "member1: the folder's file replaces the machine's, which differs in tunables." in said
    remote.fails("holdfast restore t --undo --yes", 6, "too late")
    remote.must(f"rm unreachable && {RESTORE}", "...Clients keep their files...")
    remote.must("grep -q 2d etc/holdfast/t-1.toml.previous")
    remote.log = kept
    remote.append("--config old")
    remote.has_all()
    remote.must("holdfast apply t", "...Nothing to do...")
