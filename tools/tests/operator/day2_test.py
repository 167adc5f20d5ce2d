#!/usr/bin/env python3
"""Types every command of the pages on deploying and operating: day2_test.py BIN CASE

The machines run the package's unit, and root cannot log in to them.  What a page says in prose,
such as copying a file, is done here; commands come from the page.

The case `takeover` needs the previous release.  HOLDFAST_PREVIOUS may name the folder with its
programs; otherwise they are built.
"""

import contextlib
import json
import pathlib
import re
import shutil
import sys
import time

import machines
import releases
from cluster_testing import REFUSED, check
from machines import USER
from page_testing import REPEATABLE, shows

ROOT = pathlib.Path(__file__).resolve().parents[3]
FOUNDERS = ("db1", "db2", "db3")
CONFIG, DATA, UNIT = "/etc/holdfast/orders.toml", "/var/lib/holdfast", "holdfastd@orders"
HOME = f"/home/{USER}"
AS_ADMINISTRATOR = "export HOLDFAST_CONFIG=orders/client\n"
# The machines' disks are in memory, so that they can be made smaller.
IN_MEMORY = (r"""printf '[store]\nin_memory = true\non_damage = "repair"\n' |"""
             " tee -a orders/member*/*.toml")


class Pages:
    """Knows which of their blocks were used."""

    def __init__(self, *names):
        self.blocks, self.used = [], set()
        for name in names:
            text = (ROOT / f"docs/operate/{name}.md").read_text()
            blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", text, re.S | re.M)
            self.blocks += [(name, block) for kind, block in blocks if kind in ("console", "sh")]
            prose = re.sub(r"```.*?```", "", text, flags=re.S)
            loose = re.findall(r"`((?:holdfastd?|systemctl|openssl)\s[^`]*)`|^( {4}\S.*)", prose,
                               re.M)
            check(not loose or name not in ("maintenance", "disasters"),
                  f"commands stand in blocks, where they are run: {loose}")

    def block(self, page, words):
        """The first block of the page that has them and is unused, or else the last that has."""
        found = [i for i, (name, text) in enumerate(self.blocks) if name == page and words in text]
        check(found, f"a block of {page}.md has '{words}'")
        index = next((i for i in found if i not in self.used), found[-1])
        self.used.add(index)
        return self.blocks[index][1]

    def commands(self, page, words):
        """The machine, the sign of the prompt, the command, and the output that the page shows."""
        parts = re.split(r"^(\w+)([#$]) ((?:.*\\\n)*.*)\n", self.block(page, words), flags=re.M)
        check(parts[0] == "", f"the block begins with a prompt: {parts[0]}")
        return zip(*(parts[n::4] for n in (1, 2, 3, 4)))

    def unused(self):
        return [text for i, (_, text) in enumerate(self.blocks) if i not in self.used]


class Site:
    """The cluster of the pages, and what it has acknowledged."""

    def __init__(self, pages, hosts):
        self.pages, self.hosts = pages, hosts
        self.db1, self.admin = hosts["db1"], hosts["admin"]
        self.entries = ""
        self.typed = 0

    def attempt(self, line):
        """The operator types the line at admin, and agrees if it asks."""
        return self.admin.run(AS_ADMINISTRATOR + line, USER, "y")

    def do(self, line):
        return self.admin.must(AS_ADMINISTRATOR + line, USER, "y")

    def type(self, page, words, at=None):
        """Runs the block that has these words; returns what it printed."""
        printed = ""
        for name, sign, line, shown in self.pages.commands(page, words):
            self.typed += 1
            end = time.monotonic() + machines.PATIENCE
            while True:
                said = self.do(line) if sign == "$" else self.hosts[at or name].must(line)
                if shows(shown, said) or not REPEATABLE.match(line) or time.monotonic() > end:
                    break
                time.sleep(0.1)
            print(f"{at or name}{sign} {line}\n{said}", end="", flush=True)
            check(shows(shown, said), f"the page shows:\n{shown}")
            printed += said
        return printed

    def edit(self, file, old, new):
        text = file.read_text()
        check(old in text, f"{file.name} has {old}")
        file.write_text(text.replace(old, new))

    def file_of(self, holder):
        (file,) = self.admin.path(f"{HOME}/orders/{holder}").glob("*.toml")
        return file

    def wait(self, condition, what):
        end = time.monotonic() + machines.PATIENCE
        while not condition():
            if time.monotonic() > end:
                logs = "".join(f"--- {m.name}\n{m.log()[-2500:]}" for m in self.hosts.values())
                check(False, f"{what}\n{self.db1.run('holdfast status')[1]}\n{logs}")
            time.sleep(0.1)

    def is_well(self, members=3):
        """All vote, one more append works, and no acknowledged entry is missing."""

        def all_vote():
            code, text = self.db1.run("holdfast status --json 2>/dev/null")
            rows = json.loads(text)["members"] if code == 0 else []
            return [row.get("status") for row in rows] == ["VOTING"] * members

        self.wait(all_vote, f"{members} members vote")
        entry = f"entry after {self.typed} commands"
        position = self.db1.must(f"holdfast append --deadline 60s '{entry}' 2>/dev/null").strip()
        self.entries += f"{position}\t{entry}\n"
        first = self.entries.split()[0]
        found = self.db1.must(f"holdfast read --deadline 60s --from {first} 2>/dev/null")
        check(found == self.entries, f"the log has\n{self.entries}and not\n{found}")

    def is_applied(self):
        said = self.do("holdfast apply orders --dry-run")
        check("Nothing to do" in said, f"the machines match the folder:\n{said}")

    def addresses(self):
        listed = json.loads(self.db1.must("holdfast member list --json"))
        return sorted(row["address"] for row in listed["members"])

    def pids(self, names=FOUNDERS):
        ask = f"systemctl show --value --property=MainPID {UNIT}"
        return [self.hosts[name].must(ask).strip() for name in names]

    def cluster_ids(self):
        """In the machines' files, and in the administrator's."""
        files = [*(self.hosts[name].path(CONFIG) for name in FOUNDERS), self.file_of("client")]
        return [re.search(r"^id = (\d+)", file.read_text(), re.M)[1] for file in files]


def put_programs(machine, programs):
    """A running member keeps its old program, as when the package is upgraded."""
    for program in ("holdfast", "holdfastd"):
        machine.path(f"/usr/bin/{program}").unlink(missing_ok=True)
        shutil.copy(programs / program, machine.path("/usr/bin"))


def install(machine, programs):
    """As the package does; package_test.py has the package itself."""
    put_programs(machine, programs)
    for unit in ROOT.glob("tools/package/*@.*"):
        machine.write(f"/usr/lib/systemd/system/{unit.name}", unit.read_text())
    machine.must("mkdir -p /usr/libexec/holdfast /var/lib/prometheus/node-exporter")
    shutil.copy(ROOT / "tools/package/scheduled-backup", machine.path("/usr/libexec/holdfast"))
    machine.write("/srv/postinst", (ROOT / "tools/package/postinst").read_text())
    machine.must(f"rm -rf /etc/holdfast {DATA}; sh postinst configure")


@contextlib.contextmanager
def new_site(pages, programs, *further):
    with machines.network(["admin", *FOUNDERS, *further], pathlib.Path("/")) as hosts:
        for machine in hosts.values():
            # A call that the unit forbids is to end the member, and not to fail unnoticed.
            strict = "[Service]\nSystemCallErrorNumber=kill\nRestart=no\n"
            machine.write("/etc/systemd/system/holdfastd@.service.d/strict.conf", strict)
            install(machine, programs)
        yield Site(pages, hosts)


def let_in(site, user=USER):
    machines.let_in_by_ssh(site.admin, list(site.hosts.values()), user)


def begin(site):
    let_in(site)
    check(site.attempt("ssh -o BatchMode=yes root@db1 true")[0] == 255, "root has no login")
    for machine in site.hosts.values():
        machine.must(f"mount -t tmpfs -o size=1g t {DATA}; sh postinst configure")
    site.type("deploy", "new-cluster")
    site.do(IN_MEMORY)
    site.type("deploy", "holdfast apply")
    site.type("deploy", "holdfast status")
    site.is_applied()
    process = site.db1.must(f"cat /proc/{site.pids()[0]}/status").expandtabs(1)
    for restriction in ("Seccomp: 2", "NoNewPrivs: 1", "CapBnd: 0000000000000000"):
        check(restriction in process, f"the member runs with {restriction}:\n{process}")
    code, said = site.db1.run(f"nsenter --mount --target={site.pids()[0]} touch /etc/holdfast/x")
    check(code != 0 and "Read-only" in said, f"it cannot write elsewhere: {said}")
    check(site.db1.run(f"cat {CONFIG}", USER)[0] != 0, "other users cannot read its key")


def clients(site):
    site.type("access", "new-client")
    site.type("access", "holdfast append")
    # The program's own copy, which nobody updates.
    site.do("cp orders/client-shop/orders-client.toml shop.toml")
    site.type("access", "roles add")
    site.type("access", "roles set administer")


def change_a_setting(site):
    site.is_well()
    site.do(r"""printf '[tunables]\nscrub_interval = "2d"\n' | tee -a orders/member*/*.toml""")
    before = site.pids()
    site.type("maintenance", "--dry-run")
    check(site.pids() == before, "a dry run restarts nobody")
    # So that gRPC, too, starts under the unit's restrictions.
    site.do(r"""sed -i 's/^client_address = "\(db.\):7101"/&\ngrpc_address = "\1:7301"/' """
            "orders/*/*.toml")
    print(site.do("holdfast apply orders"))
    site.db1.must("ss -Hltn sport 7301 | grep .")
    site.is_well()


def damage(site):
    db2 = site.hosts["db2"]
    db2.must(f"holdfast read --member 2 && systemctl stop {UNIT}")
    site.edit(db2.path(CONFIG), 'on_damage = "repair"', 'on_damage = "stop"')
    db2.must(f"grep -l 'entry after' {DATA}/orders/log/* | xargs sed -i 's/entry a/entry A/'")
    code, said = db2.run(f"runuser -u holdfast -- timeout 30 holdfastd --config {CONFIG}")
    check(code == 3, f"the damaged member exits with 3, not {code}: {said}")
    # The repair gets a process group of its own, to which Ctrl-C then goes.
    repair = site.pages.block("disasters", "holdfastd --repair").strip()
    db2.must(f"set -m; {repair} &>repair.log & "
             "until grep event=repaired repair.log; do kill -0 $!; sleep 0.1; done; "
             "kill -INT -$!; wait")
    db2.must(f"systemctl start {UNIT}")
    site.is_well()
    check(db2.must("holdfast read --member 2").endswith(site.entries), "db2 has the entry again")
    check("on_damage" in site.do("holdfast apply orders"), "the plan shows the edit on db2")
    db2.must(f"""grep 'on_damage = "stop"' {CONFIG}.previous""")


def leave_free(site, name, mebibytes):
    used = int(site.hosts[name].must(f"df --output=used {DATA}").split()[1])
    site.hosts[name].must(f"mount -o remount,size={used + mebibytes * 1024}k {DATA}")


def full_disk(site):
    site.entries = ""  # they will be truncated
    lines = "head -c 45000000 /dev/urandom | base64 -w 60000"
    site.db1.must(f"{lines} | holdfast append --deadline 120s --in-flight 16")
    site.is_well()
    site.do("holdfast backup --output large.backup")
    for name in FOUNDERS:
        leave_free(site, name, 56)
    site.wait(lambda: site.db1.run("holdfast status")[0] == REFUSED, "status says that it refuses")
    check(site.db1.run("holdfast append x")[0] == REFUSED, "an append is refused")
    site.type("disasters", "holdfast truncate")
    site.wait(lambda: all("disk_well" in site.hosts[n].log() for n in FOUNDERS), "space is freed")
    site.is_well()
    for name in FOUNDERS:
        leave_free(site, name, 1024)


def lost_disk(site):
    site.hosts["db2"].must(f"systemctl stop {UNIT}")
    site.type("disasters", "one more failure")
    site.type("disasters", "/orders /var/lib/holdfast/orders.damaged")
    site.type("disasters", "Appends work.\n")
    site.is_well()
    check("event=registered" in site.hosts["db2"].log(), "db2 has recovered")
    check("entry after" in site.type("disasters", "holdfast dump"), "the old directory has entries")


def restore_fails(site, backup):
    """Afterwards the old cluster works, and would do so after a reboot too."""
    ids = site.cluster_ids()
    code, said = site.attempt(f"holdfast restore orders --input {backup} --deadline 15s")
    print(said)
    check(code != 0, "the restore fails")
    check(site.cluster_ids() == ids, "all files are those of the old cluster")
    for name in FOUNDERS:
        site.hosts[name].must(f"systemctl is-enabled {UNIT}\n"
                              f"runuser -u holdfast -- holdfastd --check --config {CONFIG}")
    site.is_well()
    site.do("holdfast read --config shop.toml")
    return said


def restore_without_room(site):
    before = site.pids()
    leave_free(site, "db3", 50)
    check("member3: /var/lib" in restore_fails(site, "large.backup"), "it names the directory")
    check(site.pids() == before, "no member was stopped")
    leave_free(site, "db3", 1024)
    site.is_applied()


def restore_that_does_not_start(site):
    site.do("holdfast backup --output small.backup")
    site.is_well()
    before = site.pids()
    drop_in = f"/etc/systemd/system/{UNIT}.service.d/fail.conf"
    for name in ("db2", "db3"):
        site.hosts[name].write(drop_in, "[Service]\nExecStartPre=/bin/sh -c "
                               f"'! grep -q ^on_trial {CONFIG}'\n")
        site.hosts[name].must("systemctl daemon-reload")
    restore_fails(site, "small.backup")
    check(not set(enumerate(before)) & set(enumerate(site.pids())), "all members were stopped")
    for name in ("db2", "db3"):
        site.hosts[name].must(f"rm {drop_in}; systemctl daemon-reload")
    site.is_applied()


def backups(site):
    site.type("maintenance", "holdfast backup")
    site.db1.must("holdfast append 'after the backup'")
    ids = site.cluster_ids()
    site.type("disasters", "holdfast restore orders")
    check(len(set(site.cluster_ids()) - set(ids)) == 1, "the restored cluster has a new id")
    site.is_well()
    site.is_applied()
    check(site.do("holdfast read --config shop.toml").endswith(site.entries),
          "the client keeps its file")


def scheduled_backups(site):
    site.type("maintenance", "holdfast-backup@")
    site.type("maintenance", "ln -s")
    site.db1.must("systemctl is-active holdfast-backup@orders.timer")
    site.db1.must("printf 'KEEP=1\\nARGUMENTS=--deadline 1m\\n' >/etc/holdfast/orders-backup.env")
    site.db1.must("systemctl start holdfast-backup@orders")
    site.db1.must("holdfast check-backup /var/lib/holdfast-backups/*.backup")
    site.db1.must("setpriv --reuid=nobody grep '} [1-9]' /var/lib/prometheus/*/orders.prom")


def lost_majority(site):
    site.db1.must("holdfast read --member 1")
    for name in ("db2", "db3"):
        site.hosts[name].must(f"systemctl stop {UNIT}; rm -r {DATA}/orders/*")
    site.type("disasters", "rescue read")
    said = site.type("disasters", "rescue merge")
    check("certain: everything up to" in said, "it says what is certain")
    site.do("ssh db1 sudo cat /srv/rescued.backup >rescued.backup")
    said = site.do("holdfast restore orders --input rescued.backup")
    check("Every client needs its new file" in said, f"it says what the clients need: {said}")
    site.do("holdfast roles add read shop")
    site.is_well()
    site.is_applied()


def upgrade(site):
    before = site.pids()
    site.type("maintenance", "--restart")
    check(not set(enumerate(before)) & set(enumerate(site.pids())), "all members have restarted")
    site.is_well()
    site.type("maintenance", "upgrade --finish")


def members_change(site):
    site.hosts["db3"].power_off()
    code, said = site.attempt("holdfast apply orders")
    check(code != 0 and "db3" in said, f"apply names the machine that is down: {said}")
    site.type("maintenance", "--skip")
    before = site.pids(["db1", "db2"])
    site.type("maintenance", "--replaces 3")
    site.is_well()
    check("orders member 3" in site.do("holdfast revoke"), "the key of db3 is revoked")
    site.type("maintenance", "new-member orders db5")
    site.is_well(4)
    site.type("maintenance", "member remove")
    check(site.pids(["db1", "db2"]) == before, "a change of the members restarts nobody")
    site.is_applied()
    site.edit(site.file_of("member4"), "db4:7001", "db4:7002")
    site.edit(site.file_of("member4"), "db4:7101", "db4:7102")
    site.type("maintenance", "member move")
    site.type("maintenance", "member cancel")
    site.is_well()
    check(site.addresses() == ["db1:7001", "db2:7001", "db4:7002"], "db4 has moved")


def renew_certificates(site):
    def presented():
        """The certificate of db2.  Without one of its own, openssl is refused then."""
        text = site.db1.run("openssl s_client -connect db2:7101")[1]
        return re.search("-----BEGIN CERTIFICATE.*END CERTIFICATE-----\n", text, re.S)[0]

    pids = site.pids(["db2"])
    for words in ("renew-certificates orders\n", "--authorities", "--new-key"):
        before = presented()
        site.type("maintenance", words)
        check(before != presented() in site.file_of("member2").read_text(),
              "db2 presents its new certificate")
        site.is_well()
    check(site.pids(["db2"]) == pids, "without a restart")
    check("orders member 2" in site.do("holdfast revoke"), "its old key is revoked")


def change_authority(site):
    site.do("cp orders/client-shop/*.toml forgotten.toml")
    site.type("change-authority", "--change-authority")
    site.do("cp orders/client-shop/*.toml shop.toml")
    for file in ("shop.toml", "forgotten.toml"):
        site.do(f"holdfast read --config {file}")
    site.type("change-authority", "--change-authority")
    site.type("change-authority", "--restart")
    site.is_well()
    site.do("holdfast read --config shop.toml")
    check(site.attempt("holdfast read --config forgotten.toml")[0] != 0, "the old file is refused")
    site.type("access", "holdfast revoke")
    check(site.attempt("holdfast read --config shop.toml")[0] != 0, "the revoked file is refused")


def sizing(site):
    check(f"{DATA}/orders" in site.type("maintenance", "du -sh"), "the size is shown")


def without_ssh(site):
    """A tool brings each machine its file, and repeats its command at every run."""
    site.admin.must("holdfast new-cluster --name orders db1 db2 db3")
    pids = []
    for _ in range(2):
        for number, name in enumerate(FOUNDERS, 1):
            shutil.copy(site.admin.path(f"/srv/orders/member{number}/orders.toml"),
                        site.hosts[name].path("/srv"))
            site.type("deploy", "holdfast install", at=name)
        site.is_well()
        pids.append(site.pids())
    check(pids[0] == pids[1], "the second run restarts nobody")


def manual(programs):
    pages = Pages("deploy", "maintenance", "access", "change-authority", "disasters")
    with new_site(pages, programs) as site:
        without_ssh(site)
    with new_site(pages, programs, "db4", "db5") as site:
        for step in (begin, clients, change_a_setting, damage, full_disk, lost_disk,
                     restore_without_room, restore_that_does_not_start, backups, scheduled_backups,
                     lost_majority, upgrade, members_change, renew_certificates, change_authority,
                     sizing):
            began = time.monotonic()
            step(site)
            print(f"== {step.__name__}: {time.monotonic() - began:.1f} s", flush=True)
    check(not pages.unused(), "these blocks were not run:\n" + "\n".join(pages.unused()))
    print(f"{len(pages.blocks)} blocks of the pages: passed")


def found_with_previous(site):
    """That release prints steps, which need a login for root."""
    let_in(site, "root")
    said = site.admin.must(
        "holdfast new-cluster --name orders --tls --client shop:append,read db1 db2 db3")
    for step in re.findall(r"^  (\S.*(?:\n    .*)*)", said, re.M):
        site.admin.must(step)
    site.is_well()
    let_in(site)
    site.admin.must(f"mv orders {HOME}; cp /usr/bin/holdfast {HOME}/old; chown -R {USER}: {HOME}")


def takeover(programs, previous):
    with new_site(Pages("upgrading", "maintenance"), previous, "db4") as site:
        found_with_previous(site)
        site.do("cp -r orders/client-shop shop; touch positions\n"
                "(for ((n = 1;; n++)); do [ -e enough ] && break; echo $n; sleep 0.02; done |\n"
                " tee sent | ./old append --config shop --deadline 2m >positions && code=0 ||"
                " code=$?; echo $code >code) </dev/null &>writer.log &")

        def writer_goes_on():
            site.do("n=$(wc -l <sent); until [ $(wc -l <positions) -gt $n ]; do "
                    "[ ! -e code ] || { cat writer.log; exit 1; }; sleep 0.1; done")

        site.do("until [ -s positions ] || [ -e code ]; do sleep 0.1; done")
        for machine in site.hosts.values():
            put_programs(machine, programs)
        before = site.pids()
        print(site.do("holdfast apply orders"))
        check(site.pids() == before, "apply restarts nobody without need")
        site.type("upgrading", "--restart")
        rows = json.loads(site.do("holdfast status --json 2>/dev/null"))["members"]
        check(releases.PREVIOUS_VERSION not in json.dumps(rows), f"all are upgraded: {rows}")
        writer_goes_on()
        site.type("upgrading", "upgrade --finish")
        for words in ("--replaces 3", "renew-certificates orders\n"):
            site.type("maintenance", words)
            writer_goes_on()
        site.is_applied()
        check(site.hosts["db3"].run(f"systemctl is-active {UNIT}")[0] != 0, "db3 is stopped")
        site.do("touch enough; until [ -s code ]; do sleep 0.1; done; cat writer.log\n"
                "grep -x 0 code; holdfast read | tail -n +2 | diff - <(paste positions sent)")
        print(f"{site.do('wc -l <sent').strip()} appends; none failed")


def main():
    if why := machines.why_not():
        print(f"{why}: the commands are not run")
        sys.exit(machines.SKIPPED)
    programs, case = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    previous = releases.previous_programs() if case == "takeover" else None
    machines.go_apart("--mount", "--net")
    if previous:
        takeover(programs, previous)
    else:
        manual(programs)


if __name__ == "__main__":
    main()
