"""The script with which the chart's pods start a member, without Helm or Kubernetes."""

import os
import subprocess
import time

import pytest

from charts import CHART
from cluster_testing import PATIENCE, wait_until


@pytest.fixture
def pod(new_cluster):
    """A cluster of which no member runs, with the function `run` that starts member 1."""
    cluster = new_cluster()
    cluster.secret, cluster.newer = cluster.folder / "a secret", cluster.folder / "newer.toml"
    cluster.secret.mkdir()
    (cluster.secret / "..data").symlink_to("..1")
    cluster.said = cluster.log(1).read_text

    def run(newer_keys, *arguments):
        cluster.newer.write_text(cluster.config(1).read_text() + newer_keys)
        with open(cluster.log(1), "w") as log:
            cluster.processes[1] = subprocess.Popen(
                ["bash", CHART / "start.sh", cluster.secret, cluster.newer,
                 cluster.programs / "holdfastd", "--config", cluster.config(1), *arguments],
                stderr=log)
        return cluster.processes[1]

    cluster.run = run
    return cluster


def command_when_ready(pod):
    wait_until(lambda: "event=ready" in pod.said(), "the member is ready", pod)
    with open(f"/proc/{pod.processes[1].pid}/cmdline") as words:
        return words.read().split("\0")[1:-1]


def test_the_program_gets_the_newer_file_and_its_arguments(pod):
    trace = str(pod.folder / "a $(b) *")
    pod.run("[service]\ncompare = true\n", "--trace", trace)
    assert command_when_ready(pod) == ["--config", str(pod.newer), "--trace", trace]


def test_a_program_that_lacks_a_key_gets_the_plain_file(pod):
    pod.run("[store]\nof_a_later_release = true\n")
    assert command_when_ready(pod) == ["--config", str(pod.config(1))]
    assert "store.of_a_later_release" in pod.said()


def test_another_fault_of_the_newer_file_is_not_hidden(pod):
    assert pod.run("[service]\ncompare = 7\n").wait(PATIENCE) == 2
    assert "service.compare" in pod.said()


def test_each_change_of_the_secret_causes_one_reload(pod):
    def reloads():
        return pod.said().count("event=certificates_read")

    member = pod.run("")
    command_when_ready(pod)
    for count in (1, 2):
        (pod.secret / "..new").symlink_to(f"..{count + 1}")
        os.replace(pod.secret / "..new", pod.secret / "..data")
        wait_until(lambda: reloads() >= count, "the member reloads", pod)
    # The script looks every two seconds.
    time.sleep(3)
    assert reloads() == 2
    member.terminate()
    assert member.wait(PATIENCE) == 0
