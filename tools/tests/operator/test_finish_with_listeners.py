"""`upgrade --finish` cannot be undone, so it waits for a listener whose release is unknown."""

import pytest

from cluster import DONE, free_ports
from cluster_growing import Growing
from cluster_testing import the_coordinator, votes, wait_until

pytestmark = pytest.mark.real
LISTENER = 4


def test_a_listener_that_does_not_answer_keeps_format_3(programs, tmp_path):
    cluster = Growing(programs, tmp_path / "cluster", (LISTENER,))
    with cluster.config(LISTENER).open("a") as file:
        file.write(f'\n[listen]\nclient_address = "127.0.0.1:{free_ports(1)[0]}"\n')
    address = cluster.addresses[LISTENER]
    try:
        cluster.start_all()
        wait_until(lambda: votes(cluster), "all members vote", cluster)
        the_coordinator(cluster)
        cluster.start(LISTENER)
        wait_until(lambda: address in cluster.call("listeners").stdout, "it learns", cluster)
        done = cluster.call("upgrade", "--finish")
        assert done.returncode == DONE and "use format 3" in done.stdout
        assert f"format 4 has to wait for listener {address}" in done.stderr
        cluster.stop(LISTENER)
        wait_until(lambda: "use format 4" in cluster.call("upgrade", "--finish").stdout,
                   "the finish reaches format 4", cluster)
    finally:
        cluster.kill_all()
