"""Follows docs/operate/change-authority.md on a running cluster."""

import re

import pytest

from applied import NOTHING, ONE_FILE, applied_site  # noqa: F401
from page_testing import ROOT

pytestmark = pytest.mark.night("operations")

PAGE = (ROOT / "docs/operate/change-authority.md").read_text()
BEGIN, FINISH, RESTART = [command.replace("orders", "t") + " --yes"
                          for command in re.findall(r"^admin\$ (.*)", PAGE, re.M)]
AUTHORITIES = "clients.key clients.pem members.key members.pem"


@pytest.mark.parametrize("form", [ONE_FILE, f"{ONE_FILE} --pem-files"], ids=["inside", "beside"])
def test_the_change_stops_once(site, form):
    site.running(form)
    site.must("cp -r t old")
    before = site.processes()
    site.fails(BEGIN.removesuffix(" --yes"), 2, "add --yes")
    with site.writer("old/client-shop"):
        site.must(BEGIN, "...t/client-shop...Next: holdfast renew-certificates t ...")
    site.must("holdfast append --config old/client-shop x && cp -r t/client-shop new")
    site.must("holdfast apply t --dry-run", "...a change of the authorities is under way...")
    site.fails("holdfast renew-certificates t", 6, "--change-authority")
    site.must("holdfast new-member t 127.0.0.1 && holdfast new-client t audit:read")
    site.apply()
    site.fails(FINISH.removesuffix(" --yes"), 2, "every client that still uses its old file")
    with site.writer("new"):
        site.must(FINISH, "...The change is complete...")
        assert before.items() <= site.processes().items()
        site.must(RESTART)
    site.has_all((1, 2, 3, 4))
    site.must("holdfast read --config t/client-audit && holdfast read --config new")
    site.must("holdfast renew-certificates t && ls -A t/authorities | xargs", f"...{AUTHORITIES}")
    if "--pem-files" not in form:
        site.fails("holdfast status --config old/client", 7, "certificate")
        return
    for kind, files in (("members", "t/member?/t-?.pem"), ("clients", "t/client/t-client.pem")):
        site.must(f"openssl verify -x509_strict -CAfile t/authorities/{kind}.pem {files}")
    # These trust the new members, so that only their own certificates can be refused.
    for folder in ("client", "member1"):
        site.must(f"cp t/authorities/members.pem old/{folder}/t-members.pem")
        site.fails(f"holdfast status --config old/{folder}", 7, "certificate")


def test_a_change_that_is_killed(site):
    site.running(ONE_FILE)
    site.must("cp -r t/client-shop old")
    site.kill_at(BEGIN, "member1 has its file")
    site.must(BEGIN, "...Next: ...")
    site.must("holdfast append --config old x && cp -r t/authorities before")
    for words in ("member1 has its file", "All machines have new certificates"):
        site.kill_at(FINISH, words)
        # The first question is the real warning, even if machines still lack their files.
        said = site.fails(FINISH.removesuffix(" --yes"), 2, "client that still uses its old file")
        assert said.startswith("Checking the machines.")
    site.must(FINISH, "...The change is complete...")
    done = site.snapshot()
    # It was killed between the key and the certificate of an authority, or before the last file.
    for left in ("cp before/* t/authorities; cp before/members-new.key t/authorities/members.key; "
                 "touch t/authorities/.members.key.part-killed",
                 "cp before/clients-new.key t/authorities"):
        site.must(f"{left}; echo 'authority = \"put in force\"' >t/pending.toml; {FINISH}")
        assert site.snapshot() == done
    site.apply(shown=NOTHING)
    site.has_all()


def test_a_silent_machine_stops_the_change(site):
    site.running(ONE_FILE)
    site.stop("t-3")
    before = site.snapshot()
    site.fails(BEGIN, 6, "member3 holds the change up")
    assert site.snapshot() == before
    site.must(f"{BEGIN} --skip member3")
    site.fails(FINISH, 6, "--skip member3")
    site.must(f"{FINISH} --skip member3", "...The change is complete...")
    site.apply()
    site.has_all()
