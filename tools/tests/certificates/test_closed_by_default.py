"""Whatever an operator leaves out, no stranger gets in."""

import json
import re

import pytest

from files_test import WAIT, Site

OFF = '\n[tls]\nmode = "off"\n'
NO_ROLES = r"sed -i '/^\[roles/,/^administer/d'"


@pytest.fixture
def site(shell):
    return Site(shell)


def running(site, flags="--tls"):
    site.write(flags)
    site.found()
    site.works(1, 2, 3)


def await_readiness(site, words):
    for n in (1, 2, 3):
        site.until(f"curl -s --noproxy '*' http://{site.address(200 + n)}/readyz | grep '{words}'")


def revoked(site):
    return [each["name"] for each in json.loads(site.must("holdfast revoke --json"))["revoked"]]


@pytest.mark.parametrize("arguments, has_tls, says_off", [
    ("db1 db2 db3", True, False), ("192.0.2.1", True, False), ("localhost ::1", False, False),
    ("--client shop:read localhost", True, False), ("--no-tls db1", False, True)])
def test_new_cluster_makes_certificates_beyond_loopback(site, arguments, has_tls, says_off):
    site.must(f"holdfast new-cluster --name t {arguments}")
    member = next(site.folder.glob("t/member1/*.toml")).read_text()
    assert ("client_authority" in member) == ('administer = ["t client"]' in member) == has_tls
    assert ('mode = "off"' in member) == says_off
    assert ("[tls]" in (site.folder / "t/client/t-client.toml").read_text()) == has_tls


@pytest.mark.parametrize("key", ["address", "client_address", "http_address", "grpc_address"])
def test_clear_text_beyond_loopback_has_to_be_asked_for(site, key):
    site.write()
    text = site.file(1).read_text() + f'\n[listen]\n{key} = "0.0.0.0:{site.port + 6}"\n'
    site.file(1).write_text(text)
    for flags in ("--check", ""):
        site.fails(f"holdfastd {flags} --config t/member1", 2, "0.0.0.0")
    assert not (site.folder / "t-1").exists()
    site.file(1).write_text(text + OFF)
    site.must("holdfastd --check --config t/member1")
    site.file(1).write_text(text + OFF + 'certificate = "t.pem"\n')
    site.fails("holdfastd --check --config t/member1", 2, "remove the other keys")


def test_a_name_that_only_looks_like_loopback_is_refused(site):
    site.write()
    site.must("sed -i 's/127.0.0.1/127.invalid/' t/member1/*.toml")
    site.fails("holdfastd --check --config t/member1", 2, "127.invalid")


def test_one_authority_for_members_and_clients_is_refused(site):
    site.write("--tls")
    site.must(f"sed -i /^client_authority/d t/member1/*.toml && {NO_ROLES} t/member1/*.toml")
    for flags in ("--check", ""):
        site.fails(f"holdfastd {flags} --config t/member1", 2, "tls.client_authority")


def test_a_log_without_roles_admits_no_client_and_says_so(site):
    site.write("--tls")
    site.must(f"{NO_ROLES} t/member?/*.toml")
    site.found()
    site.until("holdfast status | grep 'Appends are refused: .* refuses all clients'")
    await_readiness(site, "the log has no roles")
    assert all(site.why_unready(n) for n in (1, 2, 3))
    site.fails(f"holdfast read {WAIT}", 6, "the log has no roles")
    said = site.fails(f"holdfast append x {WAIT}", 6, "the log has no roles")
    step = re.search("`(.*?)`", said)[1]
    site.must(step.replace("NAME", "'t client'").replace("FILE", "t/member1"))
    site.must(f"holdfast catchup --config t/member1 {WAIT}")
    site.works(1, 2, 3)
    await_readiness(site, "^ready$")


def test_the_files_give_only_the_first_roles_and_never_widen_the_log(site):
    site.write("--tls --client shop:append,read")
    site.must(f"cp -r t with-roles && {NO_ROLES} t/member?/*.toml")
    site.found()
    site.must(f"holdfast roles set administer '*' --config t/member1 {WAIT}")
    site.catch_up("--config t/member1")
    site.down(1, 2, 3)
    site.must("cp -r with-roles/member? t")
    site.up(1, 2, 3)
    site.must(f"holdfast roles show {WAIT}",
              "read shop\nappend shop\ntruncate (nobody)\nadminister t client\n...")
    site.must(f"holdfast roles set read --nobody {WAIT} && holdfast roles add truncate shop")
    site.catch_up("--config t/member1")
    site.down(1, 2, 3)
    site.up(1, 2, 3)
    site.await_members()
    site.fails(f"holdfast read --config t/client-shop {WAIT}", 6, "lacks the role read")
    site.must(f"holdfast truncate --to 1 --config t/client-shop {WAIT}")


def test_a_member_that_leaves_loses_its_key(site):
    running(site)
    site.fails("holdfast member remove 3 --two --config t/member3", 6, "runs with the key")
    site.replace(3, 4)
    assert revoked(site) == ["t member 3"]
    site.must(f"holdfast append secret {WAIT}")
    # Member 3 may be shut out before it learns of the revocation, so the command asks a member.
    stolen = f"--config t/member3 --at {site.address(101)} --deadline 1s"
    site.fails(f"holdfast read {stolen}", 7, "revoked")
    site.fails(f"holdfast truncate --to 1 {stolen}", 7, "revoked")
    assert "secret" not in site.shell.run(f"holdfast read --local --at {site.address(103)}")[1]

    # The key of a member that is down comes from the cluster's folder.
    site.down(2)
    site.new(5)
    replace = f"holdfast member replace 2 {site.address(5)} {WAIT}"
    site.fails(f"cp -r t/client elsewhere && {replace} --config elsewhere", 6, "--keep-key")
    site.must(replace, "...revoked: the key of t member 2")
    site.must(f"holdfast member remove 5 --two --keep-key {WAIT} && holdfast append later {WAIT}")
    site.until(f"holdfast read --local --at {site.address(105)} | grep later")
    assert sorted(revoked(site)) == ["t member 2", "t member 3"]


@pytest.mark.parametrize("is_down", [False, True])
def test_a_shared_key_stays(site, is_down):
    site.write("--tls")
    site.must("for n in 2 3; do for e in pem key; do cp t/member1/t-1.$e t/member$n/t-$n.$e; done; "
              "done; cp -r t/client elsewhere")
    site.found()
    site.works(1, 2, 3)
    if is_down:
        site.down(3)
    site.must(f"holdfast member remove 3 --two --config elsewhere {WAIT}")
    assert revoked(site) == []
    site.works(1, 2)


@pytest.mark.parametrize("machine, folder, data", [(1, "member1", "t-1"),
                                                   (4, "listener1", "t-listener1")])
def test_a_rebuilt_store_gives_out_nothing_until_it_knows_the_roles(site, machine, folder, data):
    site.write("--tls --client gone:read --client audit:read")
    site.must(r"""sed -i '$a [store]\nwrite_buffer = "64KiB"' t/member?/*.toml""")
    site.found()
    site.works(1, 2, 3)
    site.must("holdfast new-listener t 127.0.0.1")
    site.must("holdfastd --config t/listener1 2>>4.log & pid[4]=$!")
    site.must(f"holdfast revoke t/client-gone {WAIT}")
    site.must(f"head -c 200K /dev/urandom | base64 -w 1000 | holdfast append {WAIT} >/dev/null")
    at = f"--at {site.address(100 + machine)}"
    site.must(f"holdfast read {at} {WAIT} >/dev/null")
    site.must("kill -9 ${pid[@]}; wait ${pid[@]} 2>/dev/null; true")
    (site.folder / data / "log/MANIFEST-999999").write_bytes(b"damaged")
    (site.folder / data / "log/CURRENT").write_text("MANIFEST-999999\n")

    site.must(f"holdfastd --config t/{folder} 2>again.log &")
    site.until("grep event=ready again.log")
    assert re.search(r"kept=[1-9]", site.must("cat again.log"))
    for client in ("client-gone", "client-audit", "member2"):
        command = f"holdfast read --local {at} --config t/{client} {WAIT}"
        code, said = site.shell.run(command)
        assert code != 0 and "does not know the present roles" in said and "entry1" not in said
    site.up(*({1, 2, 3} - {machine}))
    site.until(f"holdfast read --local {at} --config t/client-audit | grep entry1")
    site.fails(f"holdfast read --local {at} --config t/client-gone --deadline 1s", 7, "revoked")


def test_the_http_port_shows_no_name_of_a_hold(site):
    running(site)
    site.must(f"holdfast retention hold payroll --from 1 {WAIT}")
    site.must(f"holdfast retention set --age 1s --yes {WAIT}")
    site.until("holdfast status | grep 'The hold payroll keeps'")

    def shows_the_hold(member):
        pages = "".join(site.page(member, path)[1] for path in (
            "/metrics", "/cluster.json", "/status.json", "/readyz?verbose"))
        assert "payroll" not in pages
        return "holdfast_hold_position{" in pages and "A hold keeps" in pages

    for member in (1, 2, 3):
        site.wait(lambda: shows_the_hold(member), f"member {member} shows the hold")
