"""`holdfast install`, on one machine with three members and a stand-in for systemctl."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
import tomllib

import pytest

from ports import free_block

pytestmark = pytest.mark.real
ALL = (1, 2, 3)


def wait_for(fact):
    end = time.monotonic() + 120
    while not fact():
        assert time.monotonic() < end, "waited without success"
        time.sleep(0.05)


class Host:
    def __init__(self, programs, folder):
        self.folder = folder
        self.etc = folder / "etc"
        for name in ("bin", "etc", "data"):
            (folder / name).mkdir()
        stand_in = pathlib.Path(__file__).with_name("stand_in_systemctl.py")
        self.script("systemctl", f'exec {sys.executable} -S {stand_in} "$@"')
        self.environment = {**os.environ, "HOLDFAST_ETC": str(self.etc),
                            "PATH": f"{folder}/bin:{programs}:{os.environ['PATH']}"}

    def script(self, name, text):
        path = self.folder / "bin" / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return path

    def run(self, *words, code=0, stdin=b""):
        """Returns what the command has printed."""
        done = subprocess.run([str(word) for word in words], cwd=self.folder, input=stdin,
                              env=self.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=300)
        assert code in (None, done.returncode), done
        return done.stdout.decode()

    def new_cluster(self, *flags, output="t", hosts=("127.0.0.1",) * 3):
        port = free_block([kind + member for kind in (0, 100, 200) for member in range(3)])
        self.run("holdfast", "new-cluster", "--name", "t", "--output", output, "--port", port,
                 "--data", self.folder / "data", *flags, *hosts)

    def file(self, member):
        return self.folder / f"t/member{member}/t-{member}.toml"

    def installed(self, member):
        return self.etc / f"holdfast/t-{member}.toml"

    def data(self, member):
        return self.folder / f"data/t-{member}"

    def add(self, member, text):
        self.file(member).write_text(f"{self.file(member).read_text()}\n{text}\n")

    def install(self, member, *flags, **options):
        return self.run("holdfast", "install", self.file(member), *flags, **options)

    def whole(self, place):
        """Returns a machine's file with its certificates inside."""
        etc = self.folder / "image" / place
        self.run("holdfast", "install", "--no-systemd", "--etc", etc, "--name", "t", place)
        return (etc / "holdfast/t.toml").read_text()

    def calls(self):
        """Returns the calls of systemctl since the last look."""
        file = self.etc / "run/calls"
        lines = file.read_text().splitlines() if file.exists() else []
        file.unlink(missing_ok=True)
        return lines

    def client(self, *words, **options):
        return self.run("holdfast", *words, "--config", "t/client", **options)

    def statuses(self):
        text = self.client("status", "--json", code=None)
        return re.findall(r'"status": ?"(\w+)"', text)

    def found(self):
        for member in ALL:
            self.install(member, "--found")
        self.client("append", "--deadline", "120s", "first")
        wait_for(lambda: not list(self.folder.glob("data/*/may-found")))
        self.calls()

    def stop(self, member):
        self.run("systemctl", "disable", "--now", f"holdfastd@t-{member}")


@pytest.fixture
def host(programs, tmp_path):
    made = Host(programs, tmp_path)
    yield made
    for file in made.etc.glob("run/*.pid"):
        with contextlib.suppress(OSError):
            pid = int(file.read_text())
            if str(made.etc) in pathlib.Path(f"/proc/{pid}/cmdline").read_text():
                os.kill(pid, signal.SIGKILL)
    for log in made.etc.glob("run/*.log"):
        print(f"--- {log.name}", *log.read_text().splitlines()[-20:], sep="\n")


def test_it_does_only_what_the_difference_demands(host):
    host.new_cluster("--pem-files")
    assert "to do: install, and start" in host.install(1, "--found", "--dry-run")
    assert not host.installed(1).exists() and not host.data(1).exists()
    host.found()
    assert "PRIVATE KEY" in host.installed(1).read_text()
    assert host.installed(1).stat().st_mode & 0o777 == 0o640
    drop_in = host.etc / "systemd/system/holdfastd@t-1.service.d/data.conf"
    assert f'ReadWritePaths="{host.data(1)}"' in drop_in.read_text()
    assert "nothing to do" in host.install(1, "--found")
    host.add(1, "# a comment")
    assert "done: install\n" in host.install(1)
    assert host.calls() == []

    host.add(1, '[log]\nlevel = "warning"')
    assert "reload the member (changed: log.level)" in host.install(1)
    assert host.calls() == ["reload holdfastd@t-1"]
    before = host.installed(1).read_text()
    host.add(1, '[store]\nreserve = "32MiB"')
    report = host.install(1, "--dry-run", "--json")
    assert "PRIVATE KEY" not in report and json.loads(report)["action"] == "restart"

    # The file is in place when systemctl fails, and the repeated command still restarts.
    (host.etc / "run/fails").touch()
    assert "journalctl -u holdfastd@t-1" in host.install(1, code=6)
    (host.etc / "run/fails").unlink()
    host.install(1)
    assert host.calls() == ["restart holdfastd@t-1"]
    assert "nothing to do" in host.install(1)
    assert sorted(file.name for file in host.etc.glob("holdfast/*t-1*")) == [
        "t-1.toml", "t-1.toml.previous"]
    assert (host.etc / "holdfast/t-1.toml.previous").read_text() == before


def test_a_machine_with_pem_files_is_taken_over_as_it_runs(host):
    host.new_cluster("--pem-files")
    shutil.copytree(host.file(1).parent, host.etc / "holdfast")
    host.run("systemctl", "enable", "holdfastd@t-1")
    host.run("systemctl", "restart", "holdfastd@t-1")
    host.calls()
    host.install(1)
    assert host.calls() == [] and host.installed(1).read_text() == host.file(1).read_text()
    # A tool may also edit the machine's file in its place.
    host.installed(1).write_text(host.file(1).read_text() + '\n[store]\nreserve = "32MiB"\n')
    assert "store.reserve" in host.run("holdfast", "install", host.installed(1))
    assert host.calls() == ["restart holdfastd@t-1"]


def test_wrong_files_change_nothing(host):
    host.new_cluster("--tls")
    host.new_cluster("--tls", output="other")
    other, second = host.whole("other/member1"), host.whole("t/member2")
    host.install(1, "--found")
    host.calls()
    good = host.installed(1).read_text()

    def refusal(text, code, *flags):
        said = host.run("holdfast", "install", "--name", "t-1", *flags, "-", stdin=text.encode(),
                        code=code)
        assert host.installed(1).read_text() == good and host.calls() == []
        assert "PRIVATE KEY" not in said
        return said

    assert "reserv" in refusal(good + '\n[store]\nreserv = "1GiB"\n', 2)
    assert "[member]" in refusal(next(host.folder.glob("t/client/*.toml")).read_text(), 2)
    assert "whole configuration" in refusal(good, 2, "--step", "install", "--json")
    mixed = good.replace(*(tomllib.loads(text)["tls"]["key"].strip() for text in (good, other)))
    assert "tls.key" in refusal(mixed, 2)
    assert "belongs to another member" in refusal(other, 4, "--found")
    assert "belongs to another member" in refusal(second.replace("data/t-2", "data/t-1"), 4)
    assert "keeps its data in" in refusal(second, 4)
    assert "--name" in host.install(1, "--name", "../t", code=2)
    host.stop(1)
    host.calls()
    shutil.rmtree(host.data(1))
    assert "is a file of cluster" in refusal(other, 4, "--found")
    host.data(1).mkdir()
    (host.data(1) / "letters").touch()
    assert "holds letters" in refusal(good, 4)


def test_found_again_after_lost_disks(host):
    host.new_cluster()
    host.found()
    for member in ALL:
        host.stop(member)
    # The whole machine is new, and no other member can say that the cluster is in use.
    shutil.rmtree(host.data(1))
    host.installed(1).unlink()
    host.install(1, "--found")
    wait_for(lambda: host.statuses() == ["EMPTY"])
    for member in (2, 3):
        host.install(member, "--found")
    wait_for(lambda: host.statuses() == ["VOTING"] * 3)
    assert "first" in host.client("read", "--deadline", "120s")

    for member in ALL:
        host.stop(member)
        shutil.rmtree(host.data(member))
    for member in ALL:
        assert "founds no log" in host.install(member, "--found")
        assert not (host.data(member) / "may-found").exists()
    wait_for(lambda: host.statuses() == ["EMPTY"] * 3)
    assert "holdfast init --running" in host.install(1, "--found")


def test_a_full_disk_keeps_the_old_file(host):
    if subprocess.run("unshare -rm mount -t tmpfs t /mnt".split(), capture_output=True).returncode:
        pytest.skip("no file system can be mounted here")
    host.new_cluster()
    said = host.run("unshare", "-rm", "sh", "-ec", """
        mount -t tmpfs -o size=64k t etc
        cp t/member1/t-1.toml .; echo '# changed' >>t-1.toml
        holdfast install --no-systemd t/member1
        cat /dev/zero >etc/filler || :
        holdfast install --no-systemd t-1.toml || echo "exit $?"
        cmp etc/holdfast/t-1.toml t/member1/t-1.toml; echo "left:" $(ls -A etc/holdfast)
        rm etc/filler
        holdfast install --no-systemd t-1.toml; cmp etc/holdfast/t-1.toml t-1.toml""")
    assert "No space left on device; correct that" in said
    assert "exit 11\nleft: t-1.toml\n" in said


def test_a_service_gets_its_program_and_keeps_its_drop_in(host):
    host.new_cluster()
    host.data(1).mkdir()
    (host.data(1) / "service").touch()
    assert "--program" in host.install(1, code=2)
    assert "is no program on this machine" in host.install(1, "--program", "/no/such", code=2)
    program = host.script("ledger", f'rm -f {host.data(1)}/service; exec holdfastd "$@"')
    host.install(1, "--program", program)
    drop_in = host.etc / "systemd/system/holdfastd@t-1.service.d/program.conf"
    assert f"ExecStart={program} --config" in drop_in.read_text()
    own = drop_in.rename(drop_in.with_name("override.conf"))
    own.write_text(own.read_text().replace("--config", "--verify --config"))
    assert "nothing to do" in host.install(1, "--program", program)
    assert not drop_in.exists() and "--verify" in own.read_text()
    for hidden in (own, own.parent):
        with unreadable(hidden):
            said = host.install(1, "--program", program, code=10)
        assert f"{hidden}: cannot be read" in said and not drop_in.exists()


@contextlib.contextmanager
def unreadable(file):
    """Not even root can read a link to itself."""
    aside = file.rename(file.with_name("aside"))
    file.symlink_to(file.name)
    yield
    file.unlink()
    aside.rename(file)


def test_steps_of_a_restore(host):
    host.new_cluster("--no-tls")
    host.found()
    host.client("backup", "--output", "backup")
    backup = (host.folder / "backup").read_bytes()
    old_text = host.installed(1).read_text()
    old = tomllib.loads(old_text)["cluster"]["id"]

    def new_heir():
        report = json.loads(host.run("holdfast", "check-backup", "--json", "backup"))
        new = int(report["restored_cluster"])
        return new, old_text.replace(f"id = {old}", f"id = {new}\non_trial = true")

    def step(name, rest=b"", code=0, more="", replaced=old):
        is_plain = name in ("install", "stop")
        ids = [] if is_plain else ["--old-cluster", replaced, "--new-cluster", new]
        return json.loads(host.run("holdfast", "install", "--step", name, "--json", "--name", "t-1",
                                   *ids, "-", stdin=f"{text}{more}\0".encode() + rest, code=code))

    new, text = new_heir()
    assert "does not replace" in step("stage", backup, code=4, replaced=1)["error"]
    assert "free" in step("stage", backup, code=11, more='[store]\nreserve = "1000GiB"\n')["error"]
    step("stage", backup[:-9], code=3)
    assert "not staged" in step("swap", code=4)["error"]
    assert not list(host.data(1).glob("restoring*"))
    step("stage", backup)
    assert "stored" in step("stop") and host.calls() == []
    with unreadable(host.installed(1)):
        assert "cannot be read" in step("swap", code=10)["error"]
    with unreadable(host.data(1) / "restoring/identity"):
        assert "cannot be read" in step("stage", backup, code=10)["error"]
        assert "not staged" in step("swap", code=4)["error"]
    step("swap")
    step("install")
    assert "stored" in step("stop")
    with unreadable(host.data(1) / "identity"):
        assert "cannot be read" in step("discard", code=10)["error"]
    step("discard")
    with unreadable(host.installed(1).with_suffix(f".toml.before-{new}")):
        assert "cannot be read" in step("put-back", code=10)["error"]
    refusal = host.run("holdfastd", "--config", host.installed(1), code=4)
    assert "a restore did not finish" in refusal
    assert "a restore did not finish" in host.install(1, code=4)
    step("put-back")
    assert host.installed(1).read_text() == old_text and not list(host.data(1).glob("old.*"))
    wait_for(lambda: host.statuses() == ["VOTING"] * 3)

    new, text = new_heir()
    step("stage", backup)
    step("swap")
    assert "stored" in step("commit") and step("commit")["committed"]
    assert "committed" in step("put-back", code=6)["error"]
    # The member may have voted by now, so a lost disk must not get the backup again.
    shutil.rmtree(host.data(1))
    step("stage", backup)
    step("swap")
    assert not host.data(1).exists()


@pytest.mark.parametrize("answer, code, advice", [
    ("echo 'Permission denied (publickey).' >&2; exit 255", 7, "(publickey).); see that `ssh"),
    ("exit 127", 2, "holdfast is not installed; install the package"),
    ("exit 2", 2, "too old for this command; install the package"),
    ("case \"$*\" in *'sudo -n'*) echo 'sudo: a password is required' >&2; exit 1;; esac; exit 77",
     2, "password is required); allow `sudo holdfast install` without a password"),
], ids=["refused", "missing", "old", "password"])
def test_trouble_with_ssh_is_named(host, answer, code, advice):
    # This is 127.0.0.1, but counts as another machine.
    host.new_cluster(hosts=["0x7f000001"])
    host.script("ssh", f'echo "$*" >>ssh-calls; {answer}')
    assert advice in host.run("holdfast", "apply", "t", "--yes", code=code)
    for call in (host.folder / "ssh-calls").read_text().splitlines():
        assert re.search(r"BatchMode=yes -- 0x7f000001 (sudo -n )?holdfast install [\w -]+ -$",
                         call)


def test_a_key_in_its_place_is_hidden(host):
    host.new_cluster("--tls")
    text = host.whole("t/member1")
    host.installed(1).parent.mkdir()
    host.installed(1).write_text(text)
    host.installed(1).chmod(0o644)
    words = ("holdfast", "install", "--no-systemd", host.installed(1))
    assert "holdfast init --running" in host.run(*words, "--found")
    assert host.installed(1).stat().st_mode & 0o777 == 0o640
    assert "nothing to do" in host.run(*words)


def test_a_program_that_cannot_read_the_new_file_keeps_the_old_one(host):
    host.new_cluster("--pem-files")
    program = host.script("ledger", 'grep "PRIVATE KEY" "$3" && exit 2; exec holdfastd "$@"')
    shutil.copytree(host.file(1).parent, host.etc / "holdfast")
    before = {file: file.read_bytes() for file in host.etc.glob("holdfast/*")}
    host.add(1, "# a comment")
    assert "build the service with release" in host.install(1, "--program", program, code=2)
    drop_in = host.etc / "systemd/system/holdfastd@t-1.service.d/override.conf"
    drop_in.parent.mkdir(parents=True)
    drop_in.write_text(f"[Service]\nExecStart=\nExecStart={program} --config /etc/%i.toml\n")
    for flags in ([], ["--dry-run"]):
        said = host.install(1, *flags, code=2)
        assert "build the service with release" in said and "PRIVATE KEY" not in said
    assert {file: file.read_bytes() for file in host.etc.glob("holdfast/*")} == before
    assert host.calls() == []


def as_root(host, script):
    """Runs the script with an /etc and a /var/lib of its own, as the package leaves them."""
    if os.geteuid() != 0 or subprocess.run(["unshare", "-m", "true"]).returncode:
        pytest.skip("this takes root, and a mount namespace")
    (host.etc / "passwd").write_text("root:x:0:0::/:/bin/sh\nholdfast:x:4321:4321::/:/bin/sh\n")
    return host.run("unshare", "-m", "sh", "-ec", f"""
        cp /etc/ld.so.cache etc; mkdir -m 755 lib; chmod 755 etc
        mount --bind etc /etc; mount --bind lib /var/lib; unset HOLDFAST_ETC
        install -d -o 4321 -g 4321 -m 750 /var/lib/holdfast
        {script}""")


def test_root_follows_no_link_of_the_member(host):
    for output, data in (("t", "holdfast"), ("deep", "holdfast/a/b")):
        host.new_cluster("--no-tls", output=output)
        file = host.folder / output / "member1/t-1.toml"
        file.write_text(file.read_text().replace(str(host.folder / "data"), f"/var/lib/{data}"))
    said = as_root(host, """
        try() { holdfast install --no-systemd "$@" >&2 && echo done || echo refused; }
        mkdir -p lib/full lib/empty; touch lib/full/letters
        ln -s ../full lib/holdfast/t-1
        { cat t/member1/t-1.toml; printf '\\0'; } |
            try --name t-1 --step swap --old-cluster 1 --new-cluster 2 -
        try --found t/member1
        ln -sfn ../empty lib/holdfast/t-1; ln -s ../empty lib/holdfast/a
        try --found t/member1; try --found deep/member1; try --found --etc image t/member1
        rm lib/holdfast/*; install -d -o 4321 lib/holdfast/t-1; mkfifo lib/holdfast/t-1/identity
        try t/member1
        rm -r lib/holdfast/*; mkdir lib/holdfast/t-1
        try --found t/member1; try --found --name deep deep/member1
        chown 0:0 etc/holdfast/t-1.toml; chmod 600 etc/holdfast/t-1.toml
        try /etc/holdfast/t-1.toml""")
    assert re.findall(r"(?m)^(?:done|refused)$", said) == ["refused"] * 6 + ["done"] * 3, said
    lib = host.folder / "lib"
    assert [file.name for file in lib.glob("[fe]*/*")] == ["letters"]
    assert (lib / "full").stat().st_uid == (lib / "empty").stat().st_uid == 0
    assert [file.stat().st_uid for file in lib.glob("holdfast/**/may-found")] == [4321] * 2
    assert host.installed(1).stat().st_gid == 4321


def test_a_directory_that_the_unit_hides_is_refused(host):
    host.new_cluster("--no-tls")
    said = as_root(host, """
        for place in /home /tmp; do
            sed "s|$PWD/data|$place/holdfast-none|" t/member1/t-1.toml >t-1.toml
            holdfast install --dry-run t-1.toml || echo "exit $?"
        done""")
    assert "hides /home/" in said and "hides /tmp/" in said and said.count("exit 2") == 2
