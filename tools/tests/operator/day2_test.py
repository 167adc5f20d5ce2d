#!/usr/bin/env python3
"""Types every command of docs/operate/maintenance.md and disasters.md: day2_test.py BIN

The machines run the package's unit.  What the page says in prose, such as copying a file, is done
here; commands come from the page.
"""

import json
import os
import pathlib
import re
import shutil
import sys
import time

import machines
from cluster_testing import REFUSED, check

ROOT = pathlib.Path(__file__).resolve().parents[3]
FOUNDERS = ("db1", "db2", "db3")
CONFIG, DATA, UNIT = "/etc/holdfast/orders.toml", "/var/lib/holdfast", "holdfastd@orders"


class Page:
    """Knows which of its blocks were used."""

    def __init__(self, text):
        blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", text, re.S | re.M)
        self.blocks = [block for block in blocks if block[0] != "mermaid"]
        self.used = set()
        prose = re.sub(r"```.*?```", "", text, flags=re.S)
        loose = re.findall(r"`((?:holdfastd?|systemctl|openssl)\s[^`]*)`|^( {4}\S.*)", prose, re.M)
        check(not loose, f"commands stand in blocks, where they are run: {loose}")

    def block(self, words):
        """The only one that has them."""
        found = [i for i, (_, text) in enumerate(self.blocks) if words in text]
        check(len(found) == 1, f"one block of the page has '{words}', not {len(found)}")
        self.used.add(found[0])
        return self.blocks[found[0]][1]

    def commands(self, words):
        """Pairs of prompt and command."""
        lines = re.split(r"(?<!\\)\n", self.block(words).rstrip())
        found = [re.fullmatch(r"(\w+)# (.*)", line, re.S) for line in lines]
        check(all(found), f"each line is a command with a prompt: {lines}")
        return [match.groups() for match in found]

    def unused(self):
        return [text for i, (_, text) in enumerate(self.blocks) if i not in self.used]


class Site:
    """The cluster of the page, and what it has acknowledged."""

    def __init__(self, page, hosts):
        self.page, self.hosts = page, hosts
        self.db1 = hosts["db1"]
        self.entries = ""
        self.typed = 0

    def type(self, words, each=FOUNDERS):
        """Runs the block that has these words; returns what it printed."""
        printed = ""
        for prompt, line in self.page.commands(words):
            self.typed += 1
            for name in each if prompt == "each" else [prompt]:
                printed += self.hosts[name].must(line)
        return printed

    def follow(self, said):
        """Types printed steps at admin, except the change of members."""
        for step in re.findall(r"^  (?!holdfast member)(\S.*(?:\n    .*)*)", said, re.M):
            self.hosts["admin"].must(step)

    def edit(self, name, pattern, new):
        file = self.hosts[name].path(CONFIG)
        text, count = re.subn(pattern, new, file.read_text(), count=1, flags=re.S)
        check(count == 1, f"the file of {name} has {pattern}")
        file.write_text(text)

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

    def addresses(self):
        listed = json.loads(self.db1.must("holdfast member list --json"))
        return sorted(row["address"] for row in listed["members"])


def install(machine, programs):
    """As the package does; package_test.py has the package itself."""
    for program in ("holdfast", "holdfastd"):
        machine.write(f"/usr/bin/{program}", "")
        shutil.copy(programs / program, machine.path("/usr/bin"))
    for unit in ROOT.glob("tools/package/*@.*"):
        machine.write(f"/usr/lib/systemd/system/{unit.name}", unit.read_text())
    machine.must("mkdir -p /usr/libexec/holdfast /var/lib/prometheus/node-exporter")
    shutil.copy(ROOT / "tools/package/scheduled-backup", machine.path("/usr/libexec/holdfast"))
    # A call that the unit forbids is to end the member, and not to fail unnoticed.
    strict = "[Service]\nSystemCallErrorNumber=kill\nRestart=no\n"
    machine.write("/etc/systemd/system/holdfastd@.service.d/strict.conf", strict)
    machine.write("/srv/postinst", (ROOT / "tools/package/postinst").read_text())
    machine.must(f"rm -rf /etc/holdfast {DATA}; mkdir {DATA}; mount -t tmpfs -o size=1g t {DATA}")
    machine.must("sh postinst configure")


def begin(site):
    # So that gRPC, too, starts under the unit's restrictions.
    admin = site.hosts["admin"]
    steps = admin.must("holdfast new-cluster --name orders --tls --grpc-port 7301 db1 db2 db3")
    # The machines' disks are in memory, so that they can be made smaller.
    admin.must('''printf '[store]\\nin_memory = true\\non_damage = "repair"\\n' |'''
               " tee -a orders/member*/*.toml")
    site.follow(steps)
    site.wait(lambda: site.db1.run("holdfast roles show")[0] == 0, "a member coordinates")
    site.follow(admin.must("holdfast new-client orders shop:append"))
    check("agree" in site.type("holdfast doctor"), "the folder and the machines agree")
    pid = site.db1.must(f"systemctl show --value --property=MainPID {UNIT}").strip()
    process = site.db1.must(f"cat /proc/{pid}/status").expandtabs(1)
    for restriction in ("Seccomp: 2", "NoNewPrivs: 1", "CapBnd: 0000000000000000"):
        check(restriction in process, f"the member runs with {restriction}:\n{process}")
    code, said = site.db1.run(f"nsenter --mount --target={pid} touch /etc/holdfast/other")
    check(code != 0 and "Read-only" in said, f"it cannot write elsewhere: {said}")


def damage(site):
    site.is_well()
    db2 = site.hosts["db2"]
    db2.must(f"holdfast read --member 2 && systemctl stop {UNIT}")
    site.edit("db2", 'on_damage = "repair"', 'on_damage = "stop"')
    db2.must(f"grep -l 'entry after' {DATA}/orders/log/* | xargs sed -i 's/entry a/entry A/'")
    code, said = db2.run(f"runuser -u holdfast -- timeout 30 holdfastd --config {CONFIG}")
    check(code == 3, f"the damaged member exits with 3, not {code}: {said}")
    # The repair gets a process group of its own, to which Ctrl-C then goes.
    repair = site.page.block("holdfastd --repair").strip()
    db2.must(f"set -m; {repair} &>repair.log & "
             "until grep event=repaired repair.log; do kill -0 $!; sleep 0.1; done; "
             "kill -INT -$!; wait")
    db2.must(f"systemctl start {UNIT}")
    site.is_well()
    check(db2.must("holdfast read --member 2") == site.entries, "db2 has the entry again")


def full_disk(site):
    site.entries = ""  # they will be truncated
    lines = "head -c 45000000 /dev/urandom | base64 -w 60000"
    site.db1.must(f"{lines} | holdfast append --deadline 120s --in-flight 16")
    site.is_well()
    for name in FOUNDERS:
        used = int(site.hosts[name].must(f"df --output=used {DATA}").split()[1])
        site.hosts[name].must(f"mount -o remount,size={used + 56 * 1024}k {DATA}")
    site.wait(lambda: site.db1.run("holdfast status")[0] == REFUSED, "status says that it refuses")
    check(site.db1.run("holdfast append x")[0] == REFUSED, "an append is refused")
    site.type("holdfast truncate")
    site.wait(lambda: all("disk_well" in site.hosts[n].log() for n in FOUNDERS), "space is freed")
    site.is_well()
    for name in FOUNDERS:
        site.hosts[name].must(f"mount -o remount,size=1g {DATA}")


def lost_disk(site):
    site.type("/orders /var/lib/holdfast/orders.damaged")
    site.is_well()
    check("event=registered" in site.hosts["db2"].log(), "db2 has recovered")
    check("entry after" in site.type("holdfast dump"), "the old directory shows its entries")


def restore(site, backup):
    admin = site.hosts["admin"]
    shutil.copy(site.db1.path(f"/srv/{backup}"), admin.path("/srv/orders.backup"))
    print(site.type("prepare-restore") + site.type("holdfast restore"))
    admin.must("rm -r orders && mv restored orders")
    site.db1.must(f"test -e {CONFIG}.~1~")
    site.is_well()


def scheduled_backups(site):
    site.type("holdfast-backup@")
    site.type("ln -s")
    site.db1.must("systemctl is-active holdfast-backup@orders.timer")
    site.db1.must("printf 'KEEP=1\\nARGUMENTS=--deadline 1m\\n' >/etc/holdfast/orders-backup.env")
    site.db1.must("systemctl start holdfast-backup@orders")
    site.db1.must("holdfast check-backup /var/lib/holdfast-backups/*.backup")
    site.db1.must("setpriv --reuid=nobody grep '} [1-9]' /var/lib/prometheus/*/orders.prom")


def backups(site):
    check("has the id" in site.type("holdfast backup"), "the check names the new id")
    site.db1.must("holdfast append 'after the backup'")
    restore(site, "orders.backup")


def lost_majority(site):
    site.db1.must("holdfast read --member 1")
    for name in ("db2", "db3"):
        site.hosts[name].must(f"systemctl stop {UNIT}; rm -r {DATA}/orders/*")
    site.type("rescue read")
    check("certain: everything up to" in site.type("rescue merge"), "it says what is certain")
    restore(site, "rescued.backup")


def upgrade(site):
    for name in FOUNDERS:
        site.type("each# systemctl restart", each=[name])
        site.is_well()
    site.type("upgrade --finish")


def prepare_machine(site, steps):
    site.hosts["db4"].must(f"systemctl stop {UNIT}; rm -rf {DATA}/orders")
    site.follow(steps)


def new_client(site):
    admin = site.hosts["admin"]
    site.follow(admin.must("holdfast new-client orders audit:read"))
    read = "holdfast read --config orders/client-audit --at db4:7101"
    site.wait(lambda: admin.run(read)[0] == 0, "the new client reads")


def renew_certificate(site):
    def shown():
        """The certificate that db4 presents. Without one of its own, openssl is refused then."""
        text = site.db1.run("openssl s_client -connect db4:7101")[1]
        return re.search("-----BEGIN CERTIFICATE.*END CERTIFICATE-----\n", text, re.S)[0]

    for words in ("renew-certificates orders\n", "--authorities"):
        said = site.type(words)
        new = site.hosts["admin"].path("/srv/orders/member4/orders.pem").read_text()
        check(new != shown(), "there is a new certificate")
        site.follow(said)
        site.wait(lambda: shown() == new, "db4 presents it")
        site.is_well()
    site.follow(site.type("--new-key"))
    site.is_well()


def members_change(site):
    founders = [f"{name}:7001" for name in FOUNDERS]
    steps = site.type("new-member")
    print(steps)
    prepare_machine(site, steps)
    check("db4:7001" in site.type("member add"), "db4 is listed")
    site.is_well(4)
    site.edit("db4", "db4:7001", "db4:7002")
    site.edit("db4", "db4:7101", "db4:7102")
    site.type("member move")
    site.is_well(4)
    check(site.addresses() == [*founders, "db4:7002"], "db4 has moved")
    site.type("member remove")
    site.hosts["admin"].must("holdfast revoke --undo orders/member4 --config orders/client")
    check(site.addresses() == founders, "db4 has left")
    prepare_machine(site, steps)
    site.hosts["db3"].power_off()
    check("revoked: the key of orders member 3" in site.type("member replace"), "db3 is revoked")
    site.type("rm -r orders/member3")
    site.type("member cancel")
    site.is_well()
    site.type("member config")
    listed = site.db1.path(CONFIG).read_text()
    check("db4:7001" in listed and "db3" not in listed, f"db4 has the place of db3:\n{listed}")


def sizing(site):
    check(f"{DATA}/orders" in site.type("du -sh"), "the size is shown")


def main():
    if why := machines.why_not():
        print(f"{why}: the commands are not run")
        sys.exit(machines.SKIPPED)
    machines.go_apart("--mount", "--net")
    pages = ("docs/operate/maintenance.md", "docs/operate/disasters.md")
    page = Page("".join((ROOT / name).read_text() for name in pages))
    with machines.network(["admin", *FOUNDERS, "db4"], pathlib.Path("/")) as hosts:
        for machine in hosts.values():
            install(machine, pathlib.Path(os.path.abspath(sys.argv[1])))
        machines.let_in_by_ssh(hosts["admin"], hosts.values())
        site = Site(page, hosts)
        for step in (begin, damage, full_disk, lost_disk, backups, scheduled_backups, lost_majority,
                     upgrade, members_change, renew_certificate, new_client, sizing):
            began = time.monotonic()
            step(site)
            print(f"{step.__name__}: {time.monotonic() - began:.1f} s", flush=True)
    check(not page.unused(), "these blocks of the page were not run:\n" + "\n".join(page.unused()))
    print(f"{len(page.blocks)} blocks of the page: passed")


if __name__ == "__main__":
    main()
