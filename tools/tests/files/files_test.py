#!/usr/bin/env python3
"""The files of a cluster through its life, as an operator types: files_test.py BIN CASE"""

import contextlib
import http.client
import re
import sys
import time

import ports
from cluster_testing import wait_until
from page_testing import REPEATABLE, ROOT, TIMEOUT, check, new_shell

WAIT = f"--deadline {TIMEOUT - 10}s"
CLIENT = "t/client/*.toml"


class Site:
    """The cluster `t` on loopback, with the machines t/member1 and so on."""

    def __init__(self, shell):
        self.shell, self.must, self.folder = shell, shell.must, shell.folder
        self.port = ports.free_block([100 * kind + n for kind in range(3) for n in range(7)])
        self.appended = 0
        self.must('export PATH="$PWD/build/release/bin:$PATH" HOLDFAST_CONFIG=t/client')

    def write(self, flags=""):
        self.must(f"holdfast new-cluster --name t --port {self.port} --data $PWD {flags} "
                  + " ".join(map(self.host, (1, 2, 3))))

    def found(self):
        self.must("for m in t/member?; do holdfast init --config $m; done")
        self.up(1, 2, 3)

    def begin(self, flags=""):
        self.write(flags)
        self.found()
        # At once: the members do not listen yet.
        self.must(f"holdfast upgrade --finish {WAIT}")
        self.await_members()

    def await_members(self):
        """A command succeeds as soon as a quorum runs, and the last member may still start."""
        self.must("holdfast status", "Appends work.\n...")
        self.catch_up()

    def catch_up(self, flags=""):
        """Every member learns what was acknowledged, such as a change of the roles."""
        self.must(f"holdfast catchup {WAIT} {flags}")

    def file(self, n):
        return self.folder / f"t/member{n}/t-{n}.toml"

    def host(self, n):
        return "127.0.0.1"

    def address(self, n):
        return f"127.0.0.1:{self.port + n - 1}"

    def up(self, *machines):
        for n in machines:
            self.must(f"holdfastd --check --config t/member{n}")
            self.must(f"holdfastd --config t/member{n} 2>>{n}.log & pid[{n}]=$!")

    def down(self, *machines):
        for n in machines:
            self.must(f"kill ${{pid[{n}]}} && wait ${{pid[{n}]}}")

    def new(self, *machines):
        for n in machines:
            self.must(f"holdfast new-member t {self.host(n)}", f"...t/member{n}...")
            self.up(n)

    def replace(self, member, n):
        self.new(n)
        self.must(f"holdfast member replace {member} {self.address(n)} {WAIT}")

    def paste(self, *holders):
        """Pastes the present members into the files of machines, or into that of "client"."""
        tables = self.must(f"holdfast member config {WAIT}")
        for holder in holders:
            file = self.file(holder) if holder != "client" else next(self.folder.glob(CLIENT))
            file.write_text(file.read_text().partition("[[members]]")[0] + tables)

    def lose_disk(self, n):
        self.down(n)
        self.must(f"rm -r t-{n}")
        self.up(n)

    def works(self, *members):
        rows = "".join(f"\n{member} VOTING ..." for member in members)
        self.must("holdfast status", f"Appends work...{rows}")
        self.appended += 1
        self.must(f"holdfast append {WAIT} entry{self.appended}")
        entries = "".join(f"...entry{n + 1}" for n in range(self.appended))
        for member in members:
            self.must(f"holdfast read --member {member}", entries)

    def fails(self, command, code, says):
        """A command that changes nothing may first fail in other ways, but must never succeed."""
        end = time.monotonic() + TIMEOUT
        while True:
            found, said = self.shell.run(command)
            if found == code and says in said:
                return said
            check(found != 0 and REPEATABLE.match(command) and time.monotonic() < end,
                  f"{command}: {code} '{says}', not {found} {said}")
            time.sleep(0.1)

    def page(self, n, path):
        """The status and the text of a page at the machine's HTTP port."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port + 199 + n, timeout=TIMEOUT)
        with contextlib.closing(connection):
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def why_unready(self, n):
        status, text = self.page(n, "/readyz")
        return "" if status == 200 else text

    def until(self, command):
        end = time.monotonic() + TIMEOUT
        while (done := self.shell.run(command))[0] != 0:
            if time.monotonic() > end:
                self.shell.fail(f"{command} succeeds: {done}")
            time.sleep(0.1)

    def wait(self, condition, what):
        return wait_until(condition, what, None)

    def follow(self, command):
        """Types a command that changes the folder, and applies the change."""
        said = self.must(command)
        print(f"$ {command}\n{said}" + self.must(f"holdfast apply t --yes {WAIT}"))
        return said

    def advice(self, command, begin):
        """The command `holdfast BEGIN...`, once `command` names it."""
        self.until(f"{command} 2>&1 | grep -o '`holdfast {begin}[^`]*`' >advice")
        return (self.folder / "advice").read_text().split("`")[1]

    def contents(self, pattern):
        return {file: file.read_bytes() for file in self.folder.glob(pattern) if file.is_file()}


def pasted(site):
    site.begin()
    site.replace(3, 4)
    site.works(1, 2, 4)
    site.paste(1, 2, 4)
    site.must("holdfastd --check --config t/member1", "...member 1 of...")
    site.down(1, 2, 3, 4)
    site.must("sed '0,/^id = 1$/s//id = 2/' t/member1/t-1.toml >wrong.toml")
    site.must(f"""sed '0,/^id = 1$/s//address = "{site.address(2)}"/' t/member1/t-1.toml """
              ">elsewhere.toml")
    for flags in ("--config", "--check --config"):
        for file in ("wrong.toml", "elsewhere.toml"):
            site.fails(f"holdfastd {flags} {file}", 4, "belongs to another member")
    site.up(1, 2, 4)
    site.works(1, 2, 4)
    site.lose_disk(4)
    site.works(1, 2, 4)
    # An empty directory finds nobody at first.
    site.down(1, 4)
    site.lose_disk(2)
    site.until("grep -q 'no machine in' 2.log")
    site.up(1, 4)
    site.works(1, 2, 4)
    site.down(2, 4)
    site.up(2, 4)
    site.works(1, 2, 4)
    site.must("tail -n 1 t-2/identity", "members 1 2 3")


def unusual_founders(site):
    """Nobody can tell these founders from their digest and the present list."""
    site.write()
    site.must(r"sed -i 's/^id = \([123]\)$/id = \10/' t/*/*.toml")
    site.found()
    site.must(f"holdfast upgrade --finish {WAIT}")
    for member, n in ((20, 4), (30, 5)):
        name = re.search(r"t/member\d+", site.must("holdfast new-member t 127.0.0.1"))[0]
        site.must(f"holdfastd --config {name} 2>>{n}.log &")
        site.must(f"holdfast member replace {member} {site.address(n)} {WAIT}")
    site.works(1, 2, 10)
    site.paste(1)
    site.lose_disk(1)
    site.works(1, 2, 10)
    site.down(1)
    site.up(1)
    site.works(1, 2, 10)


def all_replaced(site):
    site.begin()
    site.new(4, 5, 6, 7)
    site.must(f"holdfast member add {' '.join(map(site.address, (4, 5, 6)))} {WAIT}")
    site.must(f"holdfast member remove 1 2 3 {WAIT}")
    site.must(f"holdfast read --at {site.address(107)}")
    site.down(1, 2, 3)
    # A listener's file and a member's: both list only the founders.
    for n in (7, 4):
        site.must(f"export HOLDFAST_CONFIG=t/member{n}")
        site.works(4, 5, 6)
        for command in ("read", "member list", "listeners", "catchup", "retention show",
                        "upgrade --check", f"backup --output {n}.backup", "hand-over --to 5",
                        "append --lines /dev/null --in-flight 4", "doctor | grep 'Appends work'"):
            site.until(f"holdfast {command}")
        page = f"http://{site.address(200 + n)}/cluster.json"
        site.until(f"curl -s --noproxy '*' {page} | grep -q 'Appends work'")
    site.lose_disk(6)
    site.until("grep -q 'no machine in .*holdfast member config' 6.log")
    site.paste(6)
    site.down(6)
    site.up(6)
    site.works(4, 5, 6)
    site.down(5)
    site.must("sed -i '1a preference = [2, 1]' t/*/t-[15].toml")
    site.must(f"holdfast apply t --yes --skip member7 {WAIT}")
    site.must("export HOLDFAST_CONFIG=t/client")
    site.up(1)
    site.works(4, 5, 6)
    site.must(f"holdfast member remove 5 6 --yes {WAIT}", "...only member 4 is left...")


def other_founders(site):
    site.begin()
    site.replace(3, 4)
    site.works(1, 2, 4)
    site.must(f"holdfast backup --output b {WAIT}")
    site.must(f"cp {site.file(4)} unlisted.toml")
    site.paste(1, 2, 4, "client")
    site.down(1, 2, 3, 4)
    new_id = site.must("rm -r t-?; cat b | holdfast check-backup -").split()[-1]
    site.must(f"sed -i '2cid = {new_id}' t/*/*.toml unlisted.toml")
    for command in ("init", "restore --input b", "import-mesos nowhere"):
        site.fails(f"holdfast {command} --config unlisted.toml", 2, "does not list this machine")
    site.fails("head -c 40 b | holdfast check-backup -", 3, "incomplete")
    for command in ("restore --config t/member1", "restore t"):
        site.fails(f"cat b | holdfast {command} --input -", 2, "save it in a file")
    for n in (1, 2, 4):
        site.must(f"holdfast restore --config t/member{n} --input b --never-started")
    site.must("tail -qn 1 t-[124]/identity | uniq", "members 1 2 4")
    site.up(1, 2, 4)
    site.works(1, 2, 4)
    site.lose_disk(2)
    site.works(1, 2, 4)
    site.must(f"holdfast upgrade --finish {WAIT}", "...members: 1, 2, 4...")
    site.must(f"holdfast member list {WAIT}", f"...4 {site.address(4)} ...")


def grown(site):
    site.begin("--tls --client shop:append")
    site.follow("holdfast new-member t 127.0.0.1")
    site.must(f"holdfast member remove 1 {WAIT}")
    site.down(1)
    site.works(2, 3, 4)
    site.follow("holdfast new-listener t 127.0.0.1")
    site.must("grep '^id = .$' t/listener1/*.toml", "id = 2\nid = 3\nid = 4")
    at = f"--at {site.address(105)}"
    site.must(f"holdfast read {at}", "...entry1")
    site.fails(f"holdfast read {at} --config t/client-shop", 6, "not_allowed")
    site.must("holdfast new-client t audit:read,truncate")
    site.catch_up()
    for place in (at, "--member 2", "--member 4"):
        site.must(f"holdfast read {place} --config t/client-audit", "...entry1")
    site.fails(f"holdfast append x --config t/client-audit {WAIT}", 6, "not_allowed")
    site.must("stat -c %a $(grep -rl 'PRIVATE KEY' t) | sort -u", "600")


def renewed(site):
    site.write("--tls")
    authority = "t/authorities/members"
    site.must(f"openssl x509 -in {authority}.pem -signkey {authority}.key -days 20 -out short && "
              f"for f in {authority}.pem t/*/t-members.pem; do cp short $f; done")
    site.must("cp -r t/client old-client")
    site.found()
    site.works(1, 2, 3)
    site.must("holdfast status", "...expire...")
    keys, before = site.contents("t/*/*.key"), site.contents("t/*/*.pem")
    said = site.must("holdfast renew-certificates t member2")
    changed = [file.name for file, text in before.items() if file.read_bytes() != text]
    check(changed == ["t-2.pem"], f"only that certificate is new: {changed}")
    site.follow(re.search("holdfast .* --authorities", said)[0])
    site.until("holdfast status >said && ! grep expire said")
    check(all(file.read_bytes() != text for file, text in before.items()), "all are new")
    check(site.contents("t/*/*.key") == keys, "the keys stay")
    site.must("openssl verify -CAfile short -verify_ip 127.0.0.1 t/member1/t-1.pem")
    site.must("holdfast read --config old-client", "...entry1")
    site.down(1)
    site.up(1)
    site.works(1, 2, 3)


def restored(site):
    site.must("mkdir disk && ln -s disk t-1")
    site.begin("--tls --client shop:append")
    site.replace(3, 4)
    site.down(3)
    site.follow("holdfast new-listener t 127.0.0.1")
    site.works(1, 2, 4)
    site.must(f"holdfast read --at {site.address(105)}")
    site.must(f"holdfast backup --output 'the backup' {WAIT} && holdfast append later {WAIT}")
    site.must("grep -m1 '^id' t/client/*.toml >ids")
    old = (site.folder / "ids").read_text().split()[-1]
    command = "holdfast restore t --input 'the backup' --yes"
    site.must(f"{command}; grep -m1 '^id' t/client/*.toml >>ids")
    site.works(1, 2, 4)
    site.must(f"holdfast read --at {site.address(105)} | cut -f 2", "entry1\nentry2")
    site.must(f"holdfast append --config t/client-shop {WAIT} x")
    site.must("stat -c %a $(grep -rl 'PRIVATE KEY' t) | sort -u", "600")
    site.must("test -L t-1 && ls disk/identity disk/old.*/identity")
    # Each restore of one backup is another cluster.
    second = (site.folder / "ids").read_text().split()[-1]
    check(second != old, "the restored cluster has a new id")
    site.must(f"{command} --instead-of {second}; grep -m1 '^id' t/client/*.toml >>ids")
    site.must("sort -u ids | wc -l", "3")
    site.must(f"holdfast read {WAIT} | cut -f 2", "entry1")


def refusals(site):
    site.write("--tls --client shop:append")
    site.must("cp t/member3/t-3.pem good.pem; cp t/client/t-client.pem t/member3/t-3.pem")
    before = site.contents("t/**/*")
    for command, code, says in (
        ("new-member t/client 127.0.0.1", 2, "no member's folder"),
        ("new-member t 127.0.0.1:1", 2, "is not a host"),
        (f"new-member t localhost --port {site.port}", 2, "belongs to another machine"),
        ("new-listener t 127.0.0.1 --port 65500", 2, "above 65535"),
        ("new-client t audit", 2, "a client without a role may do nothing"),
        ("new-client t ../audit:read", 2, "is not a name"),
        ("renew-certificates t member3", 2, "nothing was changed"),
        ("renew-certificates t member9", 2, "it has member1"),
        ("restore t --input good.pem", 3, "not a backup"),
        ("init --config t/client", 2, "no configuration of a member"),
        ("status --config t", 2, "has no configuration"),
    ):
        site.fails(f"holdfast {command}", code, says)
    site.fails("(ulimit -f 0; holdfast new-client t audit:read) 2>&1 | cat; (exit $PIPESTATUS)", 10,
               "too large")
    site.must("mv t/authorities safe")
    site.fails("holdfast new-member t 127.0.0.1", 2, "`authorities` back")
    site.must("mv safe t/authorities")
    check(site.contents("t/**/*") == before, "a failure changes no file")
    site.must(r"""sed -i 's/^read = .*/read = [ # x\n  "b",\n]/; s/$/\r/' t/member1/*.toml""")
    site.must("holdfast new-client t audit:read", "...holdfast apply t...")
    site.must("holdfast new-member t 127.0.0.1 && holdfastd --check --config t/member4")
    site.must("grep -A 1 ^read t/member4/*.toml", '..."b"...')


def scheduled(site):
    site.write()
    script = f"{ROOT}/tools/package/scheduled-backup t kept"
    site.must("mkdir kept; touch kept/t-mine.backup kept/t-2-20010101T000000Z.backup")
    others = set(site.contents("kept/*"))
    site.fails(f"{script} 07", 2, "KEEP '07' must be 1 or more")
    site.fails(f"{script}.missing 1", 2, "FOLDER 'kept.missing' is no folder")
    site.fails(f"{script} 2 --deadline 100ms", 7, "")
    site.must("tail -n 1 kept/t.prom", 'holdfast_backup_last_success_seconds{cluster="t"} 0')
    site.found()
    site.works(1, 2, 3)
    made = [re.search("kept as (.*)", site.must(f"{script} 2 {WAIT}"))[1] for _ in range(3)]
    kept = set(site.contents("kept/*.backup")) ^ others
    check(sorted(map(str, kept)) == made[1:], f"the last two of {made} stay: {kept}")
    site.must(f"stat -c %a {made[2]} kept/t.prom", "600\n644")
    site.must("promtool check metrics <kept/t.prom && grep -q '} [1-9]' kept/t.prom")
    site.fails(f"flock kept/t.lock {script} 1", 5, "under way")
    # The clock was ahead once.
    site.must(f"touch kept/t-2999010{{1,2}}T000000Z.backup; {script} 2 {WAIT}",
              "...in the future...")
    site.must("ls kept/t-20??????T* | wc -l; rm kept/t-2999*", "2")
    site.down(1, 2, 3)
    before = site.contents("kept/*")
    site.fails(f"{script} 1 --deadline 100ms", 7, "")
    check(site.contents("kept/*") == before, "a failure keeps the backups and the metric")


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](Site(bash))
