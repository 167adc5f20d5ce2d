"""Printed steps can be typed twice, or broken off and begun again, and lose nothing."""

import re

import pytest

from files_test import WAIT, Site

# holdfast takes this name for another machine, and prints steps with ssh.  It leads to loopback.
REMOTE = "LOCALHOST"

# The machines share the folder `etc`.  A call that matches a line of `unreachable` fails, and a
# call that matches a line of `dropped` loses its connection when its work is done.
STAND_INS = {
    "ssh": """grep -qsf unreachable <<<"$2" && exit 255
        command=${2//\\/etc\\/holdfast/$SITE/etc}
        sh -c "${command//\\/var\\/tmp/$SITE}" || exit
        ! grep -qsf dropped <<<"$2" || exit 255""",
    "chown": "",
    "runuser": 'exec "${@:4}"',
    "systemctl": """name=${!#}; name=${name#*@}; cd "$SITE"
        case $1 in
          enable) holdfastd --config etc/$name.toml </dev/null &>>$name.log & ;;
          reload) fuser -s -k -HUP $name/lock ;;
          *) [ ! -e $name/lock ] || { fuser -s -k -TERM $name/lock; flock $name/lock true; } ;;
        esac""",
}


class Operator(Site):
    """Runs printed steps, and knows what the cluster has acknowledged."""

    def __init__(self, shell, host):
        super().__init__(shell)
        self.name, self.log = host, ""
        self.must("mkdir bin etc; export SITE=$PWD PATH=$PWD/bin:$PATH")
        for name, script in STAND_INS.items():
            (self.folder / "bin" / name).write_text(f"#!/bin/bash\n{script}\n")
            (self.folder / "bin" / name).chmod(0o755)

    def host(self, n):
        return self.name

    def steps(self, command):
        said = self.must(command)
        print(f"$ {command}\n{said}")
        return re.findall(r"^  (\S.*(?:\n    .*)*)", said, re.M)

    def new_cluster(self, flags=""):
        if self.name == REMOTE and "--tls" not in flags:
            flags += " --no-tls"
        return self.steps(f"holdfast new-cluster --name t --port {self.port} --data $PWD {flags} "
                          + f"{self.name} " * 3)

    def running(self, flags=""):
        steps = self.new_cluster(flags)
        self.script(steps)
        self.append()
        self.await_members()
        return steps

    def prepare_restore(self, source="t", output="r", flags=""):
        self.must(f"holdfast backup --output {output}.backup {WAIT}")
        steps = self.steps(
            f"holdfast prepare-restore {source} --input {output}.backup --output {output} {flags}")
        self.must(f"export HOLDFAST_CONFIG={output}/client")
        return steps

    def script(self, steps):
        """Every step has to succeed."""
        (self.folder / "steps").write_text("\n".join(steps) + "\n")
        self.must("bash -e steps")

    def paste(self, steps):
        """Goes on after a failure."""
        (self.folder / "steps").write_text("\n".join(steps) + "\n")
        print(self.shell.run("bash steps")[1])

    def append(self):
        entry = f"entry{len(self.log)}"
        position = self.must(f"holdfast append {WAIT} {entry} 2>/dev/null").strip()
        self.log += f"{position}\t{entry}\n"

    def has_all(self, members=(1, 2, 3)):
        self.append()
        self.must("holdfast status", "".join(f"...\n{n} VOTING ..." for n in members))
        for n in members:
            self.must(f"holdfast read --member {n}", self.log)

    def begin_again_after_each(self, steps):
        for count in range(1, len(steps) + 1):
            self.script(steps[:count])
            if len(re.findall(">/dev/null && |holdfast restore", "".join(steps[:count]))) >= 2:
                self.append()

    def stop(self, *names):
        for name in names:
            self.until(f"fuser -s {name}/lock")
            self.must(f"systemctl stop holdfastd@{name}")

    def lose_disk_while_all_are_down(self):
        self.stop("t-1", "t-2", "t-3")
        self.must("rm -r t-2")


@pytest.fixture(params=["127.0.0.1", REMOTE], ids=["local", "ssh"])
def operator(shell, request):
    return Operator(shell, request.param)


@pytest.fixture
def remote(shell):
    return Operator(shell, REMOTE)


def test_new_cluster(operator):
    steps = operator.new_cluster("--tls")
    operator.begin_again_after_each(steps)
    operator.has_all()
    # Nobody could tell `init` that member 2 has voted.
    operator.lose_disk_while_all_are_down()
    operator.script(steps)
    operator.until("cat t-2.log t/member2/t-2.log | grep event=registered")
    operator.has_all()


def test_new_cluster_with_broken_connections(remote):
    steps = remote.new_cluster()
    remote.must("echo t-1 >dropped; echo t-3 >unreachable")
    remote.paste(steps)
    remote.must("test ! -e t-1.log && rm dropped")
    remote.paste(steps)
    remote.append()
    remote.must("rm unreachable")
    remote.script(steps)
    remote.has_all()


def test_restore(operator):
    operator.running()
    operator.script(operator.steps(f"holdfast new-listener t {operator.name}"))
    operator.until(f"holdfast read --at {operator.address(104)}")
    steps = operator.prepare_restore()
    operator.begin_again_after_each(steps)
    operator.has_all()
    operator.must(f"holdfast read --at {operator.address(104)}", operator.log)
    before = operator.must("ls -d t-*/old.*/log; grep -h event=ready *.log r/*/*.log | wc -l")
    operator.script(steps)
    operator.has_all()
    operator.must("ls -d t-*/old.*/log; grep -h event=ready *.log r/*/*.log | wc -l", before)
    # Nobody could tell `restore` that member 2 has voted.
    operator.lose_disk_while_all_are_down()
    operator.paste([f"{step} --deadline 1s" for step in steps])
    operator.until("cat t-2.log r/member2/t-2.log | grep event=registered")
    operator.has_all()


def test_restore_with_broken_connections(remote):
    remote.running("--tls")
    remote.prepare_restore()
    remote.must("printf 't-2\\nt-3\\n' >unreachable")
    remote.fails("holdfast restore r", 7, "member3: reaching the machine has failed")
    remote.fails("holdfast restore r/member1", 7, "no machine was stopped")
    remote.must("test ! -e t-1/old.1 && echo t-3 >unreachable")
    remote.fails("holdfast restore r", 7, "name the folder of each other one")
    remote.must("holdfast restore r/member1 && test -e t-1/old.1/log && test ! -e t-2/old.1")
    remote.until("holdfast status --json --config t/client | grep 'if a restore is under way'")
    remote.must("echo 'disable.*t-2' >dropped")
    remote.fails("holdfast restore r/member2", 7, "member2: the restore has failed")
    remote.must("test -e t-2/old.1/log && rm dropped")
    remote.fails("holdfast doctor r", 13, "the restore of r is not finished")
    remote.must("holdfast restore r/member2", "...Still to restore: member3")
    remote.append()
    remote.must("rm unreachable")
    remote.must("holdfast restore r", "...The restored cluster works...")
    remote.has_all()
    remote.must("! grep event=registered t-3.log")
    remote.must("echo t-?/old.*", "t-1/old.1 t-2/old.1 t-3/old.1")


def test_restore_that_failed_everywhere(operator):
    operator.running()
    steps = operator.prepare_restore()
    operator.must("mv r.backup elsewhere")
    operator.fails("holdfast restore r", 3, "no machine was changed")
    operator.must("holdfast status --config t/client")
    operator.must("mv elsewhere r.backup")
    operator.script(steps)
    operator.has_all()


def test_restore_from_a_copy_of_the_folder(operator):
    """The copy has not seen the progress, but the directories show it."""
    operator.running()
    steps = operator.prepare_restore()
    operator.must("cp -a r copy")
    operator.script(steps)
    operator.append()
    operator.must("mv r first && mv copy r")
    operator.script(steps)
    operator.has_all()


def test_steps_of_earlier_clusters(remote):
    earlier = remote.running("--tls --client shop:append")
    earlier += remote.steps("holdfast renew-certificates t")
    first = remote.prepare_restore()
    remote.script(first)
    remote.script(remote.prepare_restore("r", "s"))
    remote.append()
    before = remote.contents("etc/*")
    remote.paste(earlier + first)
    remote.fails("holdfast restore r", 6, "another cluster answers")
    assert remote.contents("etc/*") == before
    remote.has_all()


def test_additions(operator):
    operator.running("--tls --client shop:append")
    for command in (f"new-member t {operator.name}", "new-client t audit:read,append",
                    "renew-certificates t --authorities"):
        steps = [f"{step} {WAIT}" if step.startswith("holdfast ") else step
                 for step in operator.steps(f"holdfast {command}")]
        for count in (*range(1, len(steps) + 1), len(steps)):
            operator.script(steps[:count])
            operator.append()
    operator.has_all((1, 2, 3, 4))
    operator.must("holdfast read --config t/client-audit", operator.log)


def test_replace_that_is_killed_while_it_waits(shell):
    operator = Operator(shell, "127.0.0.1")
    operator.running()
    start = operator.steps("holdfast new-member t 127.0.0.1")[0]
    replace = f"holdfast member replace 3 {operator.address(4)} {WAIT}"
    shell.run(f"timeout -s KILL 0.5 {replace}")
    operator.must(f"{replace} >said 2>&1 & again=$!; sleep 0.3")
    operator.script([start])
    print(operator.must("wait $again && cat said", "...members: 1, 2, 4"))


def test_new_client_changes_no_other_name(shell):
    operator = Operator(shell, "127.0.0.1")
    operator.running("--tls --client shop:append")
    operator.fails("holdfast roles add reed audit", 2, "there is no role")
    operator.must(f"holdfast roles set read --literal $'a\\tb' leaver {WAIT}")
    steps = operator.steps("holdfast new-client t audit:read")
    operator.script(steps)
    show = f"holdfast roles show --json {WAIT} | tr -d ' \\n'"
    operator.must(show, '..."read":["a\\tb","audit","leaver"]...')
    operator.must(f"holdfast roles set read audit later {WAIT}")
    operator.script(steps)
    operator.must(show, '..."read":["audit","later"]...')


def test_folder_of_the_cluster_before_a_restore(shell):
    operator = Operator(shell, "127.0.0.1")
    operator.running("--tls --client shop:append")
    operator.must(f"holdfast backup --output b {WAIT}")
    operator.script(operator.steps("holdfast prepare-restore t --input b --output r member1"))
    operator.stop("t-2")
    # Member 3 still answers for the old cluster, and then nobody does.
    for last in (["t-3"], []):
        before = operator.contents("t/**/*.[tpk]*")
        for command in ("new-client t audit:read", "new-member t 127.0.0.1",
                        "new-listener t 127.0.0.1", "renew-certificates t"):
            operator.fails(f"holdfast {command}", 6, f"cluster answers at {operator.address(101)}")
        assert operator.contents("t/**/*.[tpk]*") == before
        operator.stop(*last)
    operator.must("holdfast prepare-restore t --input b --output s", "Another cluster...")
    operator.must("holdfast new-client r audit:read")


def test_one_machine_of_another_cluster_blocks_no_repair(shell):
    operator = Operator(shell, "127.0.0.1")
    operator.running()
    operator.stop("t-3")
    operator.must("rm -r t-3; sed '0,/^id = .*/s//id = 5/' t/member3/t-3.toml >other.toml")
    operator.must("holdfastd --config other.toml 2>other.log &")
    operator.until("grep event=ready other.log")
    operator.must("holdfast new-member t 127.0.0.1")
