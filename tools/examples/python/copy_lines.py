#!/usr/bin/env python3
"""A client of a running cluster in Python, over gRPC: appends every line of standard input, then prints the log.

    copy_lines.py HOST:PORT...      the grpc addresses of members

Needs grpcio and protobuf (Debian: python3-grpcio, python3-protobuf), and what protoc makes of the API beside it:

    protoc -I DIR --python_out=. --grpc_python_out=. --plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin \\
        holdfast.proto

with the folder of holdfast.proto (/usr/share/doc/holdfast) as DIR.
"""

import itertools
import random
import sys
import time

import grpc
import holdfast_pb2 as api
import holdfast_pb2_grpc as stubs

PATIENCE = 30  # seconds without progress, after which it gives up
ATTEMPT = 5  # seconds for one call: a member that is frozen says nothing
# Many entries in one request are several times faster than one in each.
# A request takes lines until it has so many, or so many bytes; holdfast.proto states the limits.
BATCH_LINES, BATCH_BYTES = 1000, 1 << 20
# Kinds of failures after which the same call may succeed soon.
SOON = {"not_coordinator", "lost_election", "too_few_voters", "not_voting", "not_ready", "stopping", "overloaded",
        "deadline", "no_quorum", "not_caught_up", "unknown"}


def failure_of(error):
    """What the member says of a call that failed; none: it was not a member that said it."""
    for key, value in error.trailing_metadata() or ():
        if key == "holdfast-failure-bin":
            return api.Failure.FromString(value)
    return None


class Log:
    """Calls one member, which passes appends on to the coordinator; another one if that fails."""

    def __init__(self, addresses):
        self.addresses = itertools.cycle(addresses)
        self.connect(next(self.addresses))

    def connect(self, address):
        options = [("grpc.max_receive_message_length", -1), ("grpc.enable_retries", 0)]
        self.channel = grpc.insecure_channel(address, options)
        self.stub = stubs.LogStub(self.channel)

    def turn(self, failure, why, end):
        """To the next member, or to the coordinator if this one could not pass appends on to it."""
        if failure is not None and failure.kind not in SOON:
            sys.exit(f"refused: {failure.text}")
        if time.monotonic() > end:
            sys.exit(f"no progress for {PATIENCE} s; the last error: {why}")
        self.channel.close()
        time.sleep(0.1)
        self.connect(failure and failure.coordinator_address or next(self.addresses))

    def append(self, entries):
        """Appends keyed requests.  What has no position is sent again under its key, and is in the log once."""
        end = time.monotonic() + PATIENCE
        while True:
            try:
                if not entries[0].HasField("after"):
                    after = self.stub.Status(api.StatusRequest(), timeout=ATTEMPT).learned
                    for entry in entries:
                        entry.after = after
                # Results come before the call's time is up, also for entries that failed.
                request = api.AppendStreamRequest(entries=entries, patience_ms=1000 * (ATTEMPT - 1))
                (response,) = self.stub.AppendStream(iter([request]), timeout=ATTEMPT)
            except grpc.RpcError as error:
                self.turn(failure_of(error), error.details(), end)
                continue
            failed = [(entry, result.failure) for entry, result in zip(entries, response.results)
                      if result.HasField("failure")]
            if not failed:
                return
            if len(failed) < len(entries):
                end = time.monotonic() + PATIENCE
            entries, failure = [entry for entry, _ in failed], failed[0][1]
            self.turn(failure, failure.text, end)

    def read(self):
        """All of it, with everything that was acknowledged to anybody before."""
        start, end = None, time.monotonic() + PATIENCE
        while True:
            # `from` is a keyword of Python.
            request = api.ReadRequest(level=api.LINEARIZABLE, **{"from": start})
            try:
                for page in self.stub.Read(request, timeout=ATTEMPT):
                    yield from page.entries
                    start, end = page.next, time.monotonic() + PATIENCE
                return
            except grpc.RpcError as error:
                failure = failure_of(error)
                if failure is not None and failure.HasField("begin"):
                    print(f"the log was truncated; it goes on at position {failure.begin}", file=sys.stderr)
                    start = failure.begin
                else:
                    self.turn(failure, error.details(), end)


def batches(lines):
    """Keyed requests."""
    client = random.SystemRandom().randrange(1, 1 << 63)
    batch, size = [], 0
    for number, line in enumerate(lines, start=1):
        if batch and (len(batch) == BATCH_LINES or size + len(line) > BATCH_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(api.AppendRequest(entry=line.removesuffix(b"\n"), key=api.Key(client=client, sequence=number)))
        size += len(line)
    if batch:
        yield batch


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    log = Log(sys.argv[1:])
    for batch in batches(sys.stdin.buffer):
        log.append(batch)
    for entry in log.read():
        sys.stdout.buffer.write(b"%d\t%s\n" % (entry.position, entry.entry))


if __name__ == "__main__":
    main()
