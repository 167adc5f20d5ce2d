"""The tables of docs/reference/performance.md, from the results of peers.py and failover.py."""

import statistics
from collections.abc import Iterable, Sequence
from typing import Any

Json = dict[str, Any]
HEADINGS = {"gRPC": "gRPC, single calls", "stream": "gRPC stream, 1 in a message",
            "packed": "gRPC stream, 64 in a message", "NATS": "NATS, without syncs",
            "kill": "is killed", "power": "loses power"}


def rounded(value: float) -> str:
    """Two digits, because repetitions differ in the second."""
    return f"{float(f'{value:.2g}'):,.10g}"


def range_of(values: Sequence[float]) -> str:
    least, most = rounded(min(values)), rounded(max(values))
    return least if least == most else f"{least} to {most}"


def table(keys: Sequence[str], cells: Iterable[tuple[Sequence[str], str, str]]) -> str:
    """A cell is its row's values for `keys`, its column and its text.  A missing cell is a dash."""
    rows: dict[tuple[str, ...], dict[str, str]] = {}
    columns: dict[str, str] = {}
    for row, column, text in cells:
        rows.setdefault(tuple(row), {})[column] = text
        columns[column] = HEADINGS.get(column, column)
    lines = [[*keys, *columns.values()]]
    lines += [[*row, *(texts.get(name, "-") for name in columns)] for row, texts in rows.items()]
    head, *body = (f"| {' | '.join(line)} |" for line in lines)
    return "\n".join([head, "|" + "---:|" * len(lines[0]), *body])


def appends_table(rows: list[Json]) -> str:
    def cell(row: Json) -> tuple[list[str], str, str]:
        first = f"{row['round_trip_ms']} ms" if row["round_trip_ms"] else f"{row['bytes']:,}"
        return ([first, f"{row['outstanding']:,} / {row['connections']}"], row["system"],
                f"{range_of(row['throughputs'])} ({rounded(row['p99_ms'])})")

    keys = ["round trip" if rows[0]["round_trip_ms"] else "bytes", "in flight / connections"]
    if rows[0]["round_trip_ms"] and len({row["bytes"] for row in rows}) > 1:
        return "\n\n".join(
            f"{size:,} bytes:\n\n" + appends_table([row for row in rows if row["bytes"] == size])
            for size in dict.fromkeys(row["bytes"] for row in rows))
    return table(keys, map(cell, rows))


def processor_table(rows: list[Json]) -> str:
    """Microseconds for an append: those of the members, plus those of the client."""
    return table(["bytes", "in flight / connections"],
                 (([f"{row['bytes']:,}", f"{row['outstanding']:,} / {row['connections']}"],
                   row["system"], f"{rounded(1000 * row['cpu_per_1000'])} + "
                                  f"{rounded(1000 * row['client_cpu_per_1000'])}")
                  for row in rows))


def replay_table(replays: dict[int, dict[str, Json]]) -> str:
    """`replays` has the figures by the size of the entries, and by the system."""
    return table(["bytes"], (([f"{size:,}"], name, range_of(replay["throughputs"]))
                             for size, systems in replays.items()
                             for name, replay in systems.items()))


def failover_table(times: dict[tuple[str, int, str], list[float]]) -> str:
    """`times` has the seconds of each round by system, round trip and failure."""
    return table(["round trip", "the coordinator"],
                 (([f"{round_trip} ms" if round_trip else "loopback", HEADINGS[failure]], name,
                   f"{rounded(statistics.median(took))} ({rounded(max(took))})")
                  for (name, round_trip, failure), took in times.items() if took))
