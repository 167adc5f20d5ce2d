#!/usr/bin/env python3
"""Types every command of docs/operate/upgrading.md, with the packages of both releases, while a
program of the older one appends: upgrading_test.py BUILD-DIRECTORY OLDER-VERSION"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

import machines
import releases
from cluster_testing import check
from day2_test import CONFIG, FOUNDERS, ROOT, UNIT, Page, Site

COMMITS = {"0.1.0": "4e87213", "0.2.0": "05fd93a", "0.3.0": "4c640f9"}
# The versions that the page names.
PREVIOUS, NAMED = "0.3.0", "0.4.0"
# Of the packages of this build.  The code keeps the version of a release until the next one, and
# apt does not replace a package by another of the same version.
PRESENT = f"{NAMED}+next"
CLUSTER = 77
# What the example copy_lines of each release takes.
ARGUMENTS = {
    "0.1.0": f"{CLUSTER} " + " ".join(f"{name}:7101" for name in FOUNDERS),
    "0.2.0": "orders.toml",
    "0.3.0": "orders.toml",
}


def make_packages(build, version, folder):
    done = subprocess.run(
        ["cpack", "--config", build / "CPackConfig.cmake", "-B", folder, "-R", version],
        capture_output=True,
        text=True,
    )
    check(done.returncode == 0, f"{build} makes packages", result=done)


def configuration(member):
    return (
        f'[cluster]\nid = {CLUSTER}\nname = "orders"\n'
        f'[member]\nid = {member}\ndata_directory = "/var/lib/holdfast/orders"\n'
    ) + "".join(
        f'[[members]]\nid = {i}\naddress = "{name}:7001"\nclient_address = "{name}:7101"\n'
        f'http_address = "127.0.0.1:{7200 + i}"\n'
        for i, name in enumerate(FOUNDERS, 1)
    )


def statuses(site):
    _, text = site.db1.run(f"holdfast status --config {CONFIG} --json 2>/dev/null")
    return json.loads(text)["members"]


def all_vote(site):
    return [row.get("status") for row in statuses(site)] == ["VOTING"] * len(FOUNDERS)


class Writer:
    """The program as it is built now.  It appends numbered lines, and ends at the first failure."""

    def __init__(self, site, older, name):
        self.site, self.name, self.app = site, name, site.hosts["app"]
        lines = (
            f"i=0; until [ -e {name}.stop ]; do seq -f '{name} %.0f' $((i + 1)) $((i += 100));"
            f" echo $i > {name}.part; mv {name}.part {name}.sent; sleep 0.05; done"
        )
        self.app.write(f"/srv/{name}.sent", "0")
        self.app.write(
            f"/srv/{name}.sh",
            f"({lines}) | ./{name} {ARGUMENTS[older]} > /dev/null; echo $? > {name}.code\n",
        )
        self.app.must(f"cp shop/build/copy_lines {name}; bash {name}.sh &> {name}.said &")

    def file(self, ending):
        return self.app.path(f"/srv/{self.name}.{ending}")

    def sent(self):
        return int(self.file("sent").read_text())

    def goes_on(self):
        # More than a pipe holds, so that some of it is acknowledged.
        enough = self.sent() + 8000
        self.site.wait(lambda: self.sent() > enough or self.file("code").exists(), "it appends")
        check(not self.file("code").exists(), f"{self.name}: {self.file('said').read_text()}")

    def end(self):
        """The lines that it has appended."""
        self.file("stop").touch()
        code = self.file("code")
        self.site.wait(lambda: code.exists() and code.read_text(), f"{self.name} ends")
        check(code.read_text() == "0\n", f"{self.name}: {self.file('said').read_text()}")
        return [f"{self.name} {i + 1}" for i in range(self.sent())]


def begin(site, packages, old_tree, older):
    for host in site.hosts.values():
        for package in packages.glob("*.deb"):
            shutil.copy(package, host.path("/srv"))
    for member, name in enumerate(FOUNDERS, 1):
        host = site.hosts[name]
        host.must("rm -rf /etc/holdfast /var/lib/holdfast")
        host.must(f"apt install --yes --no-remove ./holdfast_{older}_*")
        host.write(CONFIG, configuration(member))
        host.must(f"runuser -u holdfast -- holdfast init --config {CONFIG}")
    for name in FOUNDERS:
        site.hosts[name].must(f"systemctl enable --now {UNIT}")
    if older != "0.1.0":
        site.wait(lambda: all_vote(site), "all members vote")
        for command in ("upgrade --finish", "retention set --age 7d",
                        "retention hold audit --from 1"):
            site.db1.must(f"holdfast {command} --config {CONFIG} --deadline 60s")
    app = site.hosts["app"]
    app.write("/srv/orders.toml", configuration(1))
    app.must("mkdir shop")
    for name in ("CMakeLists.txt", "copy_lines.cc", "replicated_sum.cc"):
        shutil.copy(old_tree / "tools/examples" / name, app.path("/srv/shop"))
    app.must(f"apt install --yes --no-remove ./libholdfast-dev_{older}_*")
    app.must("cmake -S shop -B shop/build && cmake --build shop/build")


def roll(site, version, writers):
    coordinators = [row["member"] for row in statuses(site) if row.get("role") == "coordinator"]
    for name in sorted(FOUNDERS, key=lambda name: FOUNDERS.index(name) + 1 in coordinators):
        site.type(f"./holdfast_{version}_", each=[name])
        site.wait(lambda: all_vote(site), "all members vote")
        pid = f"$(systemctl show --value --property=MainPID {UNIT})"
        runs = site.hosts[name].must(
            f"cmp /proc/{pid}/exe /usr/bin/holdfastd; dpkg-query -W holdfast"
        )
        check(runs.split()[-1] == version, f"{name} runs {version}: {runs}")
        for writer in writers:
            writer.goes_on()
    print(f"all members run {version}", flush=True)


def upgrade_and_go_back(site, older):
    """The writers, which still run."""
    writers = [Writer(site, older, "built-with-old")]
    writers[0].goes_on()
    site.type("holdfast backup")
    roll(site, PRESENT, writers)
    site.db1.must("holdfast check-backup orders.backup")
    for words in ("code == 6", "/status.json"):
        site.type(words)
    site.type(f"./libholdfast-dev_{PRESENT}_")
    writers.append(Writer(site, older, "built-with-new"))
    roll(site, older, writers)
    site.type(f"./libholdfast-dev_{older}_")
    site.hosts["app"].must(site.page.commands("cmake")[-1][1])
    writers.append(Writer(site, older, "built-with-old-again"))
    roll(site, PRESENT, writers)
    site.db1.must("holdfast upgrade --finish --deadline 60s")
    for writer in writers:
        writer.goes_on()
    if older != "0.1.0":
        holds = site.db1.must("holdfast retention show")
        check("audit" in holds, f"the hold of {older} is kept: {holds}")
    return writers


def compare(site, writers):
    written = {writer.name: writer.end() for writer in writers}
    for member in range(1, len(FOUNDERS) + 1):
        log = site.db1.must(f"holdfast read --member {member} --deadline 60s 2>/dev/null")
        entries = [line.split("\t")[1] for line in log.splitlines()]
        for name, lines in written.items():
            found = sorted(entry for entry in entries if entry.split()[0] == name)
            check(found == sorted(lines), f"member {member} has each line of {name} once")
    print(f"{sum(map(len, written.values()))} appends, none failed, each once at every member")


def main():
    if why := machines.why_not():
        print(f"{why}: the commands are not run")
        sys.exit(machines.SKIPPED)
    machines.go_apart("--mount", "--net")
    older = sys.argv[2]
    # The load is light, and the build takes longer than the rest of the test.
    old = releases.build(COMMITS[older], optimised=False)
    old_tree = old.parents[1]
    releases.build_installed(old)
    if sys.argv[3:] == ["--build-only"]:
        return
    text = (ROOT / "docs/operate/upgrading.md").read_text()
    page = Page(text.replace(f"_{NAMED}_", f"_{PRESENT}_").replace(f"_{PREVIOUS}_", f"_{older}_"))
    with tempfile.TemporaryDirectory(prefix="holdfast-upgrading-") as packages:
        make_packages(old, older, packages)
        make_packages(pathlib.Path(sys.argv[1]), PRESENT, packages)
        with machines.network([*FOUNDERS, "app"], pathlib.Path("/")) as hosts:
            site = Site(page, hosts)
            begin(site, pathlib.Path(packages), old_tree, older)
            compare(site, upgrade_and_go_back(site, older))
    check(not page.unused(), "these blocks of the page were not run:\n" + "\n".join(page.unused()))
    print(f"{len(page.blocks)} blocks of the page: passed")


if __name__ == "__main__":
    main()
