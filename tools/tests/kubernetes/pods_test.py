#!/usr/bin/env python3
"""Types docs/operate/kubernetes.md while one client appends and one follows: pods_test.py BIN"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time
import traceback
import urllib.error
import urllib.request

import machines
import page_testing
from charts import CHART
from control_plane import CORE, PATIENCE, PROGRAMS, ControlPlane, call, until
from page_testing import ROOT, blocks_of, check, commands_of
from pod_runner import PodRunner

PAGE = (ROOT / "docs/operate/kubernetes.md").read_text()
POD_VALUES = ("priorityClassName=high", "podLabels.n=y", "env[0].name=A", "env[0].value=on",
              *(f"topologySpreadConstraints[0].{field}"
                for field in ("maxSkew=1", "topologyKey=zone", "whenUnsatisfiable=DoNotSchedule")))
# `kubectl exec` would call a kubelet.
KUBECTL = """kubectl() {
  [[ $1 == exec ]] || { command kubectl "$@"; return; }
  while [[ $2 != -- ]]; do shift; done
  sh "$HOME/enter-$1" "${@:3}"
}"""


def commands_in(text):
    return [command for _, language, block in blocks_of(text) if language == "console"
            for command in commands_of(block)]


class Clients:
    """Two processes that live through everything, with the file that `new-cluster` wrote."""

    def __init__(self, folder, image):
        shutil.copytree(folder / "orders/client-shop", image / "shop")
        self.folder, self.sent, self.longest, self.goes_on = folder, [], 0.0, True
        holdfast = ["chroot", image, "/usr/bin/holdfast"]
        self.writer = subprocess.Popen(
            [*holdfast, "append", "--config=/shop", "--key=7:1", "--deadline=2m"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        with open(folder / "followed", "w") as out, open(folder / "tail.log", "w") as log:
            self.reader = subprocess.Popen([*holdfast, "tail", "--config=/shop", "--from=1"],
                                           stdout=out, stderr=log)
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self):
        while self.goes_on:
            entry, began = f"entry{len(self.sent)}", time.monotonic()
            print(entry, file=self.writer.stdin, flush=True)
            position = self.writer.stdout.readline().strip()
            assert position, f"the append of {entry} failed"
            self.longest = max(self.longest, time.monotonic() - began)
            self.sent.append((position, entry))
            time.sleep(0.02)

    def survive(self, what):
        count = len(self.sent)
        until("appends go on", lambda: len(self.sent) > count + 10)
        print(f"{what}: {len(self.sent)} appends so far, the slowest took {self.longest:.1f} s")
        self.longest = 0.0

    def end(self):
        self.goes_on = False
        self.thread.join()
        self.writer.stdin.close()
        check(self.writer.wait() == 0, "the writer ends well")
        followed = (self.folder / "followed").read_text
        until("the reader has the last entry", lambda: self.sent[-1][1] in followed())
        self.reader.terminate()
        self.compare("the reader", followed())

    def compare(self, who, text):
        found = re.findall(r"^(\d+)\s+(entry\d+)$", text, re.M)
        check(found == self.sent, f"{who} has each entry once, at its position: {text[-300:]}")


class Operator:
    def __init__(self, programs, folder, more_files=()):
        self.api = ControlPlane(folder)
        image = {f"usr/bin/{name}": programs / name for name in ("holdfast", "holdfastd")}
        image.update(more_files)
        image["usr/libexec/holdfast/scheduled-backup"] = ROOT / "tools/package/scheduled-backup"
        self.runner = PodRunner(self.api, folder, image)
        page_testing.TIMEOUT = PATIENCE
        self.shell = page_testing.Shell(programs, folder)
        # This network has no other users.
        self.shell.shift = 0
        self.must = self.shell.must
        self.must(f"export HOME={folder} KUBECONFIG={os.environ['KUBECONFIG']} "
                  f"PATH='{programs}:{os.environ['PATH']}' IMAGE=holdfast:a NEW_IMAGE=holdfast:b")
        self.must(KUBECTL)
        self.must("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
        self.untyped = set(commands_in(PAGE))

    def follow(self, heading, *instead):
        """Types a section's commands; `instead` has pairs of a text and its replacement."""
        section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
        for command, shown in commands_in(section):
            self.untyped.discard((command, shown))
            command = command.replace("/usr/share/holdfast/chart", str(CHART))
            for old, new in instead:
                command, shown = command.replace(old, new), shown.replace(old, new)
            self.must(command, shown and "..." + shown)

    def is_refused(self, command, says):
        code, said = self.shell.run(command)
        check(code != 0 and says in said, f"{command} fails with '{says}', not {code} {said}")

    def addresses(self):
        return {pod["status"].get("podIP") for pod in self.api.all("pods").values()}

    def coordinator(self, count):
        """Its pod, once so many members vote."""
        def all_vote():
            said = self.shell.run("kubectl exec orders-0 -- holdfast status --json 2>/dev/null")[1]
            members[:] = json.loads(said or "{}").get("members", [])
            return ([member.get("status") for member in members] == count * ["VOTING"]
                    and members[0]["coordinator"])

        members = []
        until(f"{count} members vote", all_vote)
        self.must("kubectl rollout status statefulset/orders")
        return f"orders-{[member['member'] for member in members].index(members[0]['coordinator'])}"

    def evicts(self, pod):
        try:
            return self.api.request("POST", f"{CORE}/pods/{pod}/eviction", {
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        except urllib.error.HTTPError as error:
            check(error.code == 429, f"only the budget refuses an eviction: {error}")
            return False


def judge_values(operator):
    given = f"{CHART} --set-string clusterId=9223372036854775807 --set image=i,tls.secretName=s"
    given += " --set 'roles.read={a}'"
    operator.must(f"helm lint --strict {given}")
    for values in ("tls.enabled=false,roles=null,networkPolicy.enabled=false,members.spreadBy=",
                   "stopped=true", "backup.secretName=b,"
                   "grpc=true,listeners.replicas=1,backup.claimName=b,members.storageClassName=c,"
                   "members.podAnnotations.a=1,members.nodeSelector.a=b,imagePullSecrets[0].name=p,"
                   "members.tolerations[0].operator=Exists",
                   "backup.secretName=b,networkPolicy.clients[0].ipBlock.cidr=192.0.2.0/24,"
                   "serviceAccount.create=true,imagePullPolicy=Always,members.storageClassName=-,"
                   "backup.claimName=b," + ",".join(
                       f"{pods}.{value}" for pods in ("members", "backup") for value in POD_VALUES)
                   ):
        operator.must(f"helm template {43 * 'a'} {given} --set '{values}' | kubectl create "
                      "--dry-run=server --validate=strict --warnings-as-errors -f -")
    for values, says in (("members.replicas=2", "replicas"), ("replicas=5", "replicas"),
                         ("tls.secretName=", "set tls.secretName"), ("image=", "image is missing"),
                         ("tls.enabled=false,networkPolicy.enabled=false", "roles need tls"),
                         ("backup.claimName=b,backup.fromListener=true", "needs listeners")):
        operator.is_refused(f"helm template a {given} --set '{values}'", says)


def restart(operator, clients):
    before = operator.addresses()
    operator.follow("Upgrading and restarting",
                    ("$NEW_IMAGE", "$NEW_IMAGE,extraConfig=$'[tunables]\\nwindow = 99'"))
    check(not before & operator.addresses(), "every pod has another address")
    clients.survive("two rolling restarts")
    operator.must(f"kubectl delete pod --force {operator.coordinator(3)}")
    clients.survive("the coordinator's node loses power")
    operator.coordinator(3)
    operator.runner.unschedulable.add("orders-2")
    until("the budget allows one eviction", lambda: operator.evicts("orders-2"))
    until("the pod is gone", lambda: None in operator.addresses())
    check(not operator.evicts("orders-1"), "the budget keeps a quorum")
    operator.runner.unschedulable.clear()
    operator.coordinator(3)
    clients.survive("a drain")
    operator.must("kubectl delete pod orders-{0,1,2}")
    operator.coordinator(3)
    clients.survive("all pods restart at once")
    operator.must("helm get values orders -o yaml >values.yaml && helm uninstall orders")
    until("the pods are gone", lambda: not operator.addresses())
    operator.must("helm install orders $CHART --values values.yaml")
    operator.coordinator(3)
    clients.survive("uninstalled, and installed on the same claims")


def renew(operator, clients):
    def expiries():
        found = []
        for address in before:
            with urllib.request.urlopen(f"http://{address}:7201/metrics", timeout=PATIENCE) as page:
                found += re.findall(rb"^holdfast_certificate_expiry_seconds\S* (\S+)$", page.read(),
                                    re.M)
        return [float(each) for each in found]

    before = operator.addresses()
    old = max(expiries())
    operator.follow("Renewing certificates")
    until("all members use the new certificate", lambda: min(expiries()) > old)
    check(before == operator.addresses(), "a renewal restarts no pod")
    clients.survive("renewed certificates")


def change(operator, clients):
    operator.follow("A volume is lost")
    operator.coordinator(3)
    operator.is_refused("kubectl exec orders-1 -- holdfast init --running --config /etc/holdfast",
                        "has a log already")
    clients.survive("a lost volume")
    before = operator.addresses()
    operator.follow("Growing")
    operator.coordinator(5)
    check(before < operator.addresses(), "growing restarts no pod")
    clients.survive("three to five")
    for pod in ("orders-4", "orders-0"):
        operator.follow("A volume is lost", ("orders-1", pod))
        operator.coordinator(5)
        clients.survive(f"{pod} of five loses its volume")
    operator.follow("Shrinking")
    operator.coordinator(3)
    clients.survive("five to three")
    operator.follow("Growing", ("4, 5", "6, 7"))
    operator.follow("A volume is lost", ("orders-1", "orders-3"))
    operator.coordinator(5)
    operator.follow("Shrinking", ("4 5", "6 7"))
    clients.survive("the same names join under new ids, lose a volume, and leave")


def back_up_and_restore(operator, clients):
    claim = operator.api.request("POST", f"{CORE}/persistentvolumeclaims", {
        "metadata": {"name": "orders-backups"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
    operator.follow("Listeners and backups")
    operator.must(f"holdfast check-backup {operator.runner.volume_of(claim)}/orders-*.backup")
    for pod in ("0.orders", "1.orders", "2.orders", "listener-1.orders-listener"):
        at = f"--at orders-{pod}.default.svc.cluster.local:7101 --deadline 2m"
        clients.compare(pod, operator.must(f"kubectl exec orders-0 -- holdfast read {at}"))
    # Without any volume the pods must not begin another log.
    operator.must("helm uninstall orders")
    operator.must("kubectl delete pvc --selector app.kubernetes.io/instance=orders")
    operator.must("helm install orders $CHART --values values.yaml")
    until("the pods wait for an operator", lambda: "not initialised" in operator.shell.run(
        "kubectl exec orders-0 -- holdfast status --json")[1])
    said = operator.must("holdfast check-backup orders.backup")
    operator.must("NEW_ID=" + re.findall(r"\d{10,}", said)[-1])
    operator.follow("Restoring", ("image=$IMAGE", "image=$IMAGE,minReadySeconds=0"))
    clients.compare("the restored log", operator.must("kubectl exec restored-1 -- holdfast read"))


def live(programs, folder):
    operator = Operator(programs, folder)
    judge_values(operator)
    # Without the pause, which would hide faults of the readiness.
    operator.follow("Founding a cluster", ("image=$IMAGE", "image=$IMAGE,minReadySeconds=0"))
    clients = Clients(folder, operator.runner.image)
    operator.is_refused("helm upgrade orders $CHART --reuse-values --set-string clusterId=1",
                        "keep these values")
    operator.is_refused("helm upgrade orders $CHART --reuse-values --set 'roles.read={other}'",
                        "would have no effect")
    clients.survive("founded")
    restart(operator, clients)
    renew(operator, clients)
    change(operator, clients)
    clients.end()
    back_up_and_restore(operator, clients)
    check(not operator.untyped, f"the whole page was typed: {operator.untyped}")
    print(f"{operator.runner.started} pods, each at a new address; {len(clients.sent)} appends, "
          "none failed, lost or doubled at the reader, the members, a listener and after a restore")


def why_not():
    if missing := [name for name in PROGRAMS if not shutil.which(name)]:
        return (f"PATH lacks {', '.join(missing)}; add DIR/bin to it after `micromamba create -p "
                "DIR -c conda-forge kubernetes-helm kubernetes-client=1.29 kubernetes-server=1.29 "
                "etcd`")
    return machines.why_not()


def main(story):
    """Calls `story` with the folder of the programs and an empty one, in new namespaces."""
    if why := why_not():
        print(f"skipped: {why}")
        sys.exit(machines.SKIPPED)
    machines.go_apart("--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
    sys.stdout.reconfigure(line_buffering=True)
    os.environ["no_proxy"] = "*"
    os.umask(0o022)
    call("ip", "link", "set", "lo", "up")
    with machines.in_memory() as folder:
        def fail(error):
            for log in sorted(folder.glob("*.log")):
                print(f"--- {log.name}\n{log.read_text()[-2000:]}")
            traceback.print_exception(error)
            os._exit(1)

        threading.excepthook = lambda thread: fail(thread.exc_value)
        try:
            story(pathlib.Path(sys.argv[1]).resolve(), folder)
        except OSError as error:
            fail(error)


if __name__ == "__main__":
    main(live)
