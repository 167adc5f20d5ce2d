"""Clients keep running, with the files that they have, while a restore replaces their cluster."""

import subprocess

import pytest

import holdfast
from cluster_testing import DONE, PATIENCE, REFUSED, wait_until
from machines_testing import Restore
from service_cluster import WAIT


@pytest.fixture
def running(cluster):
    """Starts commands that keep running, each with its output in a file."""
    processes = []

    def start(name, config, *arguments):
        with open(cluster.folder / f"{name}.out", "w") as output:
            processes.append(subprocess.Popen(
                [cluster.programs / "holdfast", *arguments, "--config", config], text=True,
                stdin=subprocess.PIPE, stdout=output, stderr=subprocess.STDOUT))
        return processes[-1]

    yield start
    for process in processes:
        process.kill()
        process.communicate()


def await_output(cluster, name, text):
    wait_until(lambda: text in (cluster.folder / f"{name}.out").read_text(),
               f"{name} prints {text!r}", cluster)


def test_running_clients_go_on_at_the_heir(cluster, running):
    with holdfast.Client.open(cluster.client_config) as client:
        kept = client.append(b"kept", timeout=PATIENCE)
        restore = Restore(cluster)
        writer = running("writer", restore.old_file, "append", *WAIT)
        ahead = running("ahead", restore.old_file, "tail", "--from", str(kept))
        behind, lost = (client.tail(kept, outage_timeout=PATIENCE) for _ in range(2))
        assert next(behind).data == b"kept"
        print("lost", file=writer.stdin, flush=True)
        assert [next(lost).data, next(lost).data] == [b"kept", b"lost"]
        await_output(cluster, "ahead", "lost")
        await_output(cluster, "writer", "\n")

        restore.start_on_trial()
        refused = cluster.call("append", "early", "--deadline", "1s", config=restore.old_file)
        assert refused.returncode != DONE and "a restore is under way" in refused.stderr
        with pytest.raises(holdfast.Unavailable, match="a restore is under way"):
            with holdfast.Client(cluster.grpc_addresses()) as nameless:
                nameless.append(b"early", timeout=2)
        running("patient", restore.old_file, "tail", "--from", str(kept))
        print("waited", file=writer.stdin, flush=True)
        restore.commit(f"earlier_ids = [{restore.old}]")

        writer.stdin.close()
        writer.stdin = None
        assert writer.wait(PATIENCE) == DONE
        assert client.append(b"python", timeout=PATIENCE) > 2**48
        assert client.cluster == restore.new
        await_output(cluster, "patient", "python")
        assert [entry.data for entry in client.read(kept)] == [b"kept", b"waited", b"python"]
        assert ahead.wait(PATIENCE) == REFUSED
        await_output(cluster, "ahead", "was lost in a restore")
        with pytest.raises(holdfast.Truncated, match="was lost in a restore"):
            next(lost)
        # This reader may have got the lost entry before the restore, and is then told so.
        entry = next(behind)
        if entry.data == b"lost":
            with pytest.raises(holdfast.Truncated):
                next(behind)
        else:
            assert entry.data == b"waited"
    assert "only a restart" not in cluster.log(1).read_text()


def test_a_waiting_watch_is_told_that_its_answer_was_lost(machines):
    machines.found_kv()
    client = machines.client()
    client.submit(b"put owner alice", timeout=PATIENCE)
    restore = Restore(machines)
    client.submit(b"put owner bob", timeout=PATIENCE)
    watch = client.watch(b"owner", outage_timeout=PATIENCE)
    assert next(watch).data.endswith(b"bob") and watch.poll(0.2) is None
    restore.start_on_trial()
    restore.commit(f"earlier_ids = [{restore.old}]")
    with pytest.raises(holdfast.Truncated, match="was lost in a restore"):
        next(watch)


def test_without_the_key_old_clients_are_refused(cluster):
    with holdfast.Client.open(cluster.client_config) as client:
        client.append(b"kept", timeout=PATIENCE)
        restore = Restore(cluster)
        restore.start_on_trial()
        restore.commit("")
        with pytest.raises(holdfast.Refused, match=f"not {restore.old}"):
            client.append(b"late", timeout=PATIENCE)
    refused = cluster.call("append", "late", "--deadline", "1s", config=restore.old_file)
    assert refused.returncode != DONE and "the cluster id differs" in refused.stderr
