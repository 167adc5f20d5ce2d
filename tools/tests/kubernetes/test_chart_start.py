"""The script with which the chart's pods start a member, without Helm or Kubernetes."""

import os
import subprocess
import time

from charts import CHART
from cluster_testing import PATIENCE, wait_until


def test_each_change_of_the_secret_causes_one_reload(new_cluster):
    cluster = new_cluster()
    secret, said = cluster.folder / "a secret", cluster.log(1).read_text
    secret.mkdir()
    (secret / "..data").symlink_to("..1")
    command = [str(word) for word in (cluster.programs / "holdfastd", "--config", cluster.config(1),
                                      "--trace", cluster.folder / "a $(b) *")]
    with open(cluster.log(1), "w") as log:
        cluster.processes[1] = member = subprocess.Popen(
            ["bash", CHART / "start.sh", secret, *command], stderr=log)
    wait_until(lambda: "event=ready" in said(), "the member is ready", cluster)
    with open(f"/proc/{member.pid}/cmdline") as words:
        assert words.read().split("\0")[:-1] == command

    def reloads():
        return said().count("event=certificates_read")

    for count in (1, 2):
        (secret / "..new").symlink_to(f"..{count + 1}")
        os.replace(secret / "..new", secret / "..data")
        wait_until(lambda: reloads() >= count, "the member reloads", cluster)
    # The script looks every two seconds.
    time.sleep(3)
    assert reloads() == 2
    member.terminate()
    assert member.wait(PATIENCE) == 0
