#!/usr/bin/env python3
"""Runs a service in pods, and skips a command that stops them all: service_test.py BIN LEDGER"""

import json
import pathlib
import re
import sys

from control_plane import until
from page_testing import blocks_of, check
from pods_test import PAGE, Operator, main

HOLDFAST = "kubectl exec orders-0 -- holdfast"


def serve(programs, folder):
    operator = Operator(programs, folder, {"usr/local/bin/ledger": pathlib.Path(sys.argv[2])})
    operator.runner.tolerated_codes.add(14)
    operator.shell.save("service.yaml", blocks_of(PAGE.split("\n## Services\n")[1])[0][2])
    operator.follow("Founding a cluster",
                    ("helm install", "helm install -f service.yaml --set minReadySeconds=0"))
    operator.must(f"{HOLDFAST} submit --deadline 2m 'echo first'", "first")
    members = json.loads(operator.must(f"{HOLDFAST} status --json"))["members"]
    check(all("service" in member for member in members), "each member runs the service")

    operator.shell.run(f"{HOLDFAST} submit --deadline 3s throw")
    flag = re.compile(r"--skip (\d+:\w+)")
    until("a member names the command", lambda: any(
        flag.search(each.read_text()) for each in folder.glob("orders-?.log")))
    command = flag.findall("".join(each.read_text() for each in folder.glob("orders-?.log")))[0]
    operator.must(f"helm upgrade orders $CHART --reuse-values --set 'args={{--skip,{command}}}'")
    # kubectl may wait forever for the end of a pod that is replaced at once.
    operator.must("kubectl delete pod --wait=false --selector app.kubernetes.io/instance=orders")
    until("all pods are replaced", lambda: operator.runner.started >= 6)
    operator.coordinator(3)
    operator.must(f"{HOLDFAST} submit --deadline 2m 'echo second'", "second")
    print("the service answers, also after a skipped command")


if __name__ == "__main__":
    main(serve)
