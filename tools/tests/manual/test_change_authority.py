"""Follows docs/operate/change-authority.md on a running cluster."""

from files_test import WAIT
from page_testing import ROOT, blocks_of, commands_of
from test_repeated_steps import REMOTE, Operator

PAGE = (ROOT / "docs/operate/change-authority.md").read_text()
ROUNDS = [command.replace("orders", "t") for _, _, block in blocks_of(PAGE)
          for command, _ in commands_of(block)]


def test_rounds(shell):
    remote = Operator(shell, REMOTE)
    remote.running("--tls")
    # The client has a copy of its folder, which is always one round behind the machines.
    remote.must("cp -r t old && cp -r t/client used && export HOLDFAST_CONFIG=used")
    remote.fails(ROUNDS[1], 6, "no change of the authorities is under way")
    members = [1, 2, 3]
    for number, command in enumerate(ROUNDS, 1):
        steps = remote.steps(command)
        assert remote.steps(command) == steps
        if number < 3:
            remote.script(steps[:2])
            before = remote.contents("t/*/*")
            remote.fails(ROUNDS[number], 6, "does not use the files of its folder yet")
            assert remote.contents("t/*/*") == before
            remote.must("holdfast doctor t", f"...under way...--change-authority {number + 1}...")
        remote.script(remote.steps(command))
        remote.until("! holdfast doctor t | grep 'uses other certificates'")
        # A restart makes new connections.
        remote.stop("t-1")
        remote.must("systemctl enable holdfastd@t-1")
        remote.has_all(members)
        remote.must("cp t/client/*.pem used")
        if number < 3:
            remote.script([f"{step} {WAIT}" if step.startswith("holdfast ") else step
                           for step in remote.steps(f"holdfast new-member t {REMOTE}")])
            members.append(3 + number)
        remote.has_all(members)
    for kind, files in (("members", "t/member?/t-?.pem"), ("clients", "t/client/t-client.pem")):
        remote.must(f"openssl verify -x509_strict -CAfile t/authorities/{kind}.pem {files}")
    remote.must("holdfast renew-certificates t && ls t/authorities | wc -l", "...\n4")
    # These trust the new members, so that only their own certificates can be refused.
    for folder in ("client", "member1"):
        remote.must(f"cp t/authorities/members.pem old/{folder}/t-members.pem")
        remote.fails(f"holdfast status --config old/{folder}", 7, "certificate")


def test_round_3_after_a_kill(shell):
    """It was killed between the key and the certificate of an authority."""
    shell.must("holdfast new-cluster --name t --tls --data $PWD/data 127.0.0.1")
    last = f"{ROUNDS[2]} --yes"
    shell.must(f"{ROUNDS[0]} && {ROUNDS[1]} --yes && cp -r t/authorities before && {last}")
    done = shell.must("cat t/*/*.pem t/*/*.key")
    shell.must("cp before/* t/authorities && cp before/members-new.key t/authorities/members.key")
    shell.must("touch t/authorities/.members.key.part-killed")
    shell.must(last)
    assert shell.must("cat t/*/*.pem t/*/*.key") == done
    # It was killed before it had removed the last file.
    shell.must(f"cp before/clients-new.key t/authorities && {last}")
    shell.must("ls -A t/authorities | xargs", "clients.key clients.pem members.key members.pem")
