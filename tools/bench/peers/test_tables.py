"""The tables that the benchmarks print for the manual."""

from tables import appends_table, failover_table, processor_table


def row(system, outstanding, throughputs):
    return {"system": system, "bytes": 1024, "outstanding": outstanding, "connections": 1,
            "round_trip_ms": 0, "throughputs": throughputs, "p99_ms": 3.14}


def test_rates_are_ranges_and_a_failed_point_is_a_dash():
    rows = [row("holdfast", 1, [2049, 1849]), row("etcd", 1, [961, 958]),
            row("holdfast", 4096, [1_318_944, 118_944])]
    assert appends_table(rows).splitlines() == [
        "| bytes | in flight / connections | holdfast | etcd |",
        "|---:|---:|---:|---:|",
        "| 1,024 | 1 / 1 | 1,800 to 2,000 (3.1) | 960 (3.1) |",
        "| 1,024 | 4,096 / 1 | 120,000 to 1,300,000 (3.1) | - |"]


def test_processor_time_is_in_microseconds_for_members_and_client():
    costs = {"cpu_per_1000": 0.0123, "client_cpu_per_1000": 0.00045}
    assert processor_table([row("bare", 64, [1]) | costs]).splitlines()[2:] == [
        "| 1,024 | 64 / 1 | 12 + 0.45 |"]


def test_failover_has_the_median_and_the_worst():
    times = {("holdfast", 100, "kill"): [0.5, 12.6, 0.432], ("etcd", 100, "kill"): []}
    assert failover_table(times).splitlines()[2:] == ["| 100 ms | is killed | 0.5 (13) |"]
