"""`holdfast apply` makes the machines match the folder, and can be killed and typed again."""

import fcntl
import json
import re

import pytest

from applied import APPLY, LOCK, NOTHING, ONE_FILE, applied_site  # noqa: F401
from files_test import WAIT

RESTARTING = '[store]\non_damage = "stop"'
NEW = "holdfast new-member t 127.0.0.1"


def test_founding(site):
    site.must(f"holdfast new-cluster --name t --port {site.port} --data $PWD {ONE_FILE} "
              + "127.0.0.1 " * 3, "...\nNext: holdfast apply t")
    site.must("stat -c '%a %n' t/[mc]*/*", "600 t/client-shop/t-client.toml\n"
              "600 t/client/t-client.toml\n" + "".join(
                  f"600 t/member{n}/t-{n}.toml\n" for n in (1, 2, 3)))
    before = site.snapshot()
    site.must("holdfast apply t --dry-run", "...start member1 ...first start...start member3 ...")
    site.fails("holdfast apply t", 2, "holdfast: nothing was changed; add --yes")
    site.fails("holdfast status --deadline 1s", 7, "finish it with `holdfast apply t`")
    site.fails(f"{APPLY} --skip member2", 6, "the first start needs all members")
    site.fails(f"{APPLY} member7", 2, "has no folder 'member7'")
    assert site.snapshot() == before and not list(site.folder.glob("t-?"))
    said = site.apply(shown="...log to t/*/*.log...")
    site.must("holdfast append --config t/client-shop x && test ! -e t/pending.toml")
    processes = site.processes()
    site.apply(shown=NOTHING)
    assert site.processes() == processes
    site.has_all()
    stop = re.search(r"To stop them: (kill.*)", said)[1]
    assert sorted(map(int, stop.split()[1:])) == sorted(processes.values())
    site.must(f"{stop} && for n in 1 2 3; do flock t-$n/lock true; done")
    # Nobody can say that member 2 has voted.
    site.must("rm -r t-2")
    site.apply(shown="...start member2 on 127.0.0.1, with an empty directory...")
    site.must("grep event=registered t/member2/t-2.log")
    site.has_all()


def test_status_tells_the_folder_of_a_founding_by_other_means(site):
    site.write()
    site.must("cp t/pending.toml kept")
    site.apply()
    site.must("cp kept t/pending.toml && grep -q first_start t/pending.toml")
    site.must(f"holdfast status {WAIT} && test ! -e t/pending.toml")


def test_another_directory_in_the_file_of_a_running_member_is_refused(site):
    site.running()
    site.must("sed -i '/data_directory/s/t-2/typo-2/' t/member2/t-2.toml")
    site.fails(APPLY, 4, "does not keep its data in")
    site.must("test ! -e typo-2")


def test_a_new_client_does_not_inherit_roles(site):
    site.running(ONE_FILE)
    site.must("holdfast new-client t audit:read,truncate && rm -r t/client-audit")
    site.fails("holdfast new-client t audit:read", 6, "has the roles read, truncate already")
    site.must("test ! -e t/client-audit && holdfast new-client t audit:truncate,read")


def test_a_new_client_gets_no_secret_of_a_member(site):
    site.write(ONE_FILE)
    site.must("for f in t/member?/*.toml; do sed -i '1i settings.first = \"secret\"' $f; "
              "sed -i '/^name = /a # a secret' $f; done")
    site.apply()
    site.must("holdfast new-client t audit:read && ! grep -r secret t/client-audit")
    site.must(f"holdfast read --config t/client-audit {WAIT}")


def test_revocations_that_cannot_be_read_are_not_taken_for_none(site):
    site.write(ONE_FILE)
    site.must("ln -s revoked t/authorities/revoked")
    site.fails(APPLY, 10, "authorities/revoked: cannot be read")


def test_a_program_that_cannot_be_read_is_not_taken_for_none(site):
    site.write(ONE_FILE)
    site.must("ln -s program t/member1/program")
    site.fails(APPLY, 10, "member1/program: cannot be read")


def test_an_edit_of_the_roles_is_refused(site):
    site.running(ONE_FILE)
    site.must("sed -i 's/^append = .*/append = []/' t/member?/*.toml")
    site.fails(APPLY, 6, "use `holdfast roles set append`")
    site.must(f"holdfast roles set append --nobody {WAIT}")
    site.apply()


@pytest.mark.parametrize("words", ["member1 has started", "member3 has started", "member1 votes"])
def test_founding_that_is_killed(site, words):
    site.write()
    site.kill_at(APPLY, words)
    site.apply()
    site.has_all()
    site.must("test ! -e t/pending.toml")


def test_a_member_shows_its_presence_across_inner_boots(site):
    """The first start boots each member twice, and unlocks its directory in between."""
    site.write()
    site.kill_at(APPLY, "member1 has started")
    with (site.folder / "t-1/lock").open() as file:
        def is_present():
            found = fcntl.fcntl(file, fcntl.F_OFD_GETLK, LOCK.pack(fcntl.F_WRLCK, 0, 0, 0, 0))
            return LOCK.unpack(found)[0] != fcntl.F_UNLCK

        assert is_present()
        site.apply()
        site.must("grep -q first_start_allowed t/member1/t-1.log")
        assert is_present()


def test_rolling_restart(site):
    site.running(ONE_FILE)
    site.edit(RESTARTING, 1, 2, 3)
    site.must(f"holdfast hand-over --to 1 {WAIT}")
    before = site.processes()
    plan = site.must("holdfast apply t --dry-run")
    assert re.findall(r"restart (member\d) .*store.on_damage", plan)[-1] == "member1"
    assert "pause" not in plan and site.processes() == before
    with site.writer():
        site.kill_at(APPLY, "restarting member3")
        site.apply()
    after = site.processes()
    assert len(after) == 3 and not set(after.values()) & set(before.values())
    site.edit('[log]\nlevel = "warning"', 2)
    site.apply(shown="...give member2 on 127.0.0.1 its file, without a restart...")
    assert site.processes() == after
    site.apply("member2 --restart")
    assert {name for name, now in site.processes().items() if now != after[name]} == {"t-2"}
    site.has_all()


def test_no_restart_without_a_quorum(site):
    site.running()
    site.stop("t-3")
    site.edit(RESTARTING, 1)
    before = site.processes()
    site.fails(f"{APPLY} --skip member3", 6, "the others have no quorum without it")
    assert site.processes() == before
    site.apply(shown="...member3 votes\nrestarting member1...")
    site.has_all()


def test_a_machine_that_cannot_be_checked_stops_all(site):
    site.running()
    site.stop("t-2", "t-3")
    site.must("rm -r t-3 && cp -r t-2 t-3")
    site.fails(APPLY, 4, "add --skip member3")
    assert list(site.processes()) == ["t-1"]
    site.apply("--skip member3")
    site.has_all((1, 2))


def test_a_cluster_of_one_pauses_and_grows(site):
    site.must(f"holdfast new-cluster --name t --port {site.port} --data $PWD/data 127.0.0.1")
    site.must("mkdir data")
    site.apply()
    site.append()
    site.edit(RESTARTING, 1)
    site.apply(shown="...restart member1 ...appends pause...")
    site.must(f"{NEW} && {NEW}")
    site.apply(shown="...Give the client its file again...")
    site.has_all()
    site.apply(shown=NOTHING)


@pytest.mark.parametrize("state", ["live", "dead"])
def test_replacing(site, state):
    site.running(ONE_FILE)
    site.must("cp -r t/member3 stolen")
    site.fails(f"{NEW} --replaces 9", 2, "there is no member 9")
    if state == "dead":
        site.stop("t-3")
        site.must("rm -r t-3")
    for _ in range(2):
        site.must(f"{NEW} --replaces 3", "t/member4 is for ...Next: holdfast apply t")
    files, processes = site.snapshot(), site.processes()
    with site.writer():
        site.apply(shown="...remove member 3...the members are now 1, 2, 4...")
    site.has_all((1, 2, 4))
    now = site.processes()
    assert sorted(now) == ["t-1", "t-2", "t-4"]
    assert all(now[name] == processes[name] for name in ("t-1", "t-2"))
    assert all(text == files[file] for file, text in site.snapshot().items() if file in files)
    site.must("ls -d t/*member* t/retired/* | xargs",
              "t/member1 t/member2 t/member4 t/retired/member3")
    site.fails(f"holdfast read --config stolen --at {site.address(101)} --deadline 1s", 7,
               "revoked")
    site.apply(shown=NOTHING)
    site.must("holdfast renew-certificates t && grep -A1 '^..members' t/client-shop/*.toml | "
              "grep ^id | xargs", "...id = 1 id = 2 id = 4")
    site.must("holdfast append --config t/client-shop x")


def test_replacing_that_is_killed(site):
    site.running(ONE_FILE)
    site.must(f"{NEW} --replaces 1")
    for words in ("member4 has started", "the members are now"):
        site.kill_at(APPLY, words)
    site.apply()
    site.has_all((2, 3, 4))
    assert sorted(site.processes()) == ["t-2", "t-3", "t-4"]
    site.must("test ! -e t/pending.toml && holdfast revoke", "Revoked:... t member 1")


def test_a_removed_member_stays_out_and_one_without_a_folder_stays_in(site):
    site.running()
    site.must(f"{NEW} && cp t/pending.toml joining")
    site.apply()
    site.must(f"holdfast member remove 4 {WAIT} && cp joining t/pending.toml")
    site.must("mv t/member2 elsewhere")
    site.apply(shown="...member4 is no member, and is not added...member 2 at ...has no folder...")
    listed = json.loads(site.must("holdfast member list --json"))["members"]
    assert [each["member"] for each in listed] == [1, 2, 3]


def test_listener(site):
    site.running(ONE_FILE)
    site.must("holdfast new-listener t 127.0.0.1")
    site.apply(shown="...start listener1 ...")
    site.until(f"holdfast read --at {site.address(104)} | grep entry0")
    site.apply(shown=NOTHING)


def test_a_lost_disk_after_the_other_founders_have_left(site):
    site.running()
    first = site.processes()["t-1"]
    for member in (2, 3):
        site.must(f"{NEW} --replaces {member}")
        said = site.apply()
        assert ("Give the client its file again" in said) == (member == 3)
    assert site.processes()["t-1"] == first
    site.stop("t-1")
    site.must("rm -r t-1")
    site.apply()
    site.has_all((1, 4, 5))
    site.apply(shown=NOTHING)


def test_a_stale_copy_founds_no_log_again(site):
    site.write()
    site.must("cp -r t copy")
    site.apply()
    site.append()
    site.await_members()
    site.stop("t-1", "t-2", "t-3")
    site.must("rm -r t-2 t-3 t && mv copy t")
    site.fails("holdfast apply t --yes --deadline 2s", 7, "member2 does not vote")
    site.must("! holdfast status | grep '^[23] *VOTING'")


def test_a_copy_from_before_a_restore_is_refused(site):
    site.running(ONE_FILE)
    site.must("holdfast backup --output b && cp -r t old && holdfast restore t --input b --yes")
    before = site.processes()
    for command in ("apply old --yes", "new-client old audit:read", "new-member old 127.0.0.1",
                    "new-listener old 127.0.0.1", "renew-certificates old"):
        site.fails(f"holdfast {command}", 6, "another cluster answers")
    assert site.processes() == before
    site.stop("t-1", "t-2", "t-3")
    site.fails("holdfast apply old --yes", 4, "nothing was changed")
    site.apply()
    site.has_all()


def test_one_machine_of_another_cluster_blocks_no_repair(site):
    site.running()
    site.stop("t-3")
    site.must("rm -r t-3; sed '0,/^id = .*/s//id = 5/' t/member3/t-3.toml >other.toml")
    site.must("holdfastd --config other.toml 2>other.log &")
    site.until("grep event=ready other.log")
    site.must(f"{NEW} --replaces 3")
    site.apply(shown="...the members are now 1, 2, 4...")
    assert "t-3" in site.processes()


def test_a_folder_of_release_0_4_0(site):
    site.write("--tls")
    site.must("rm t/pending.toml && touch t/.steps t/member{1,2,3}/.to-prepare")
    site.must("holdfast apply t --dry-run", "...for the first start...")
    # These were the printed steps.
    site.found()
    site.must("for m in t/member?; do mv $m/.to-prepare $m/.prepared; done")
    site.await_members()
    site.must(f"echo {'a' * 64} >t/client/.replaced-keys")
    before = site.processes()
    site.apply(shown="The plan for t:\n revoke the old key of client, ...")
    site.apply(shown=NOTHING)
    assert site.processes() == before
    site.must("test -z \"$(find t -name '.*')\" && holdfast revoke", "Revoked:\naaaa...")
    site.must(f"{NEW} && ls t/member4 | xargs",
              "...t-4.key t-4.pem t-4.toml t-clients.pem t-members.pem")


def test_new_client(site):
    site.running(ONE_FILE)
    site.must(f"holdfast roles set read --literal $'a\\tb' leaver {WAIT}")
    for _ in range(2):
        site.must("holdfast new-client t audit:read")
    site.must("cp t/client-audit/* audit.toml && holdfast read --config audit.toml", "...entry0")
    site.fails("holdfast append --config audit.toml x", 6, "lacks the role append")
    shown = json.loads(site.must(f"holdfast roles show --json {WAIT}"))
    assert shown["roles"]["read"] == ["a\tb", "audit", "leaver"]
    assert shown["changed"]["by"] == "t client"
    site.must("! grep -r audit t/member*/*.toml")
    site.stop("t-1", "t-2", "t-3")
    site.must("holdfast new-client t late:append --pem-files", "...Next: holdfast apply t")
    site.apply(shown="...give the role append to late...")
    site.must("test -e t/client-late/t-client.key")
    site.must(f"holdfast append --config t/client-late x {WAIT}")


def test_pending_work_that_is_damaged_or_anothers(site):
    site.write()
    for text, code, says in (("first_start = 1", 2, "first_start is unknown, or has a wrong"),
                             ("[[", 2, "not TOML"),
                             ('[restore]\nstage = "x"', 6, "holdfast restore t")):
        (site.folder / "t/pending.toml").write_text(text)
        for command in (APPLY, NEW):
            site.fails(command, code, says)
