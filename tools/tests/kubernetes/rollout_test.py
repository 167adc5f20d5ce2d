#!/usr/bin/env python3
"""Upgrades from the chart of 0.4.0, and measures the pauses of the rollout: rollout_test.py BIN

Use servers before Kubernetes 1.34, which ignore `minReadySeconds` in the chart's StatefulSets.
"""

import itertools
import sys

import machines
from charts import CHART, released_chart
from page_testing import check
from pods_test import Clients, Operator, main

PAUSE = 30  # seconds: the default of minReadySeconds
# The manual of 0.4.0 sets these.
OLD_VALUES = "--set tls.reload=true,store.onDamage=repair,service.compare=true"


def roll(programs, folder):
    if not (released := released_chart(folder)):
        print("skipped: this clone lacks the commit of release 0.4.0")
        sys.exit(machines.SKIPPED)
    operator = Operator(programs, folder)
    print(operator.must("kube-controller-manager --version; holdfastd --version"), end="")
    operator.follow("Founding a cluster", (str(CHART), str(released)),
                    ("helm install", f"helm install {OLD_VALUES}"))
    clients = Clients(folder, operator.runner.image)
    clients.survive("founded with the chart of 0.4.0")
    operator.must(f"helm upgrade orders {CHART} --reset-then-reuse-values --set image=$NEW_IMAGE")
    operator.must("kubectl rollout status statefulset/orders")
    starts = operator.runner.starts[3:]
    for name, at in starts:
        print(f"{name} was replaced at {at - starts[0][1]:.1f} s")
    check([name for name, _ in starts] == ["orders-2", "orders-1", "orders-0"],
          "each pod was replaced once")
    check(all(later - earlier >= PAUSE for (_, earlier), (_, later) in itertools.pairwise(starts)),
          f"the rollout waits {PAUSE} s between pods")
    clients.survive("upgraded")
    clients.end()


if __name__ == "__main__":
    main(roll)
