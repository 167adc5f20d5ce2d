"""Three servers of NATS JetStream on loopback, with one stream that each keeps in files."""

import json
import os
import pathlib
import re
import socket
import subprocess
import time
import uuid

from harness import Failed, Json, run
from processes import Processes

STREAM = "log"
SECOND_NS = 1_000_000_000
# Go collects garbage less often, at the price of memory.
TUNING = ("GOGC=800",)
TRACED_APPENDS = 200
INFO_ATTEMPTS = 15


def request(port: int, subject: str, body: Json | None = None) -> Json:
    """Sends one request, and returns the answer.  Raises Failed if it is an error."""
    inbox, text = uuid.uuid4().hex, json.dumps(body or {})
    with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n'
                           f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        with connection.makefile("rb") as lines:
            for line in lines:
                if line.startswith(b"MSG "):
                    answer: Json = json.loads(lines.read(int(line.split()[-1])))
                    if "error" in answer:
                        raise Failed(f"NATS, {subject}: {answer['error']}")
                    return answer
    raise Failed(f"NATS, {subject}: the server closed the connection")


class NatsServers(Processes):
    def __init__(self, folder: pathlib.Path, ports: list[int]) -> None:
        """`ports` are three for clients, and then three for the routes between the servers."""
        super().__init__(folder)
        self.clients = {f"m{i + 1}": port for i, port in enumerate(ports[:3])}
        self.has_stream = False
        for member, (client, own) in enumerate(zip(ports[:3], ports[3:]), 1):
            routes = [f"nats://127.0.0.1:{port}" for port in ports[3:] if port != own]
            settings = {
                "server_name": f"m{member}",
                "listen": f"127.0.0.1:{client}",
                "jetstream": {"store_dir": str(folder / f"data{member}")},
                "cluster": {"name": "peers", "listen": f"127.0.0.1:{own}", "routes": routes},
            }
            text = json.dumps(settings, indent=1, ensure_ascii=False)
            (folder / f"m{member}.conf").write_text(text + "\n")
            self.start(member)

    def command(self, member: int) -> list[str]:
        return ["env", *TUNING, "nats-server", "--config", str(self.folder / f"m{member}.conf")]

    def api(self, operation: str, body: Json | None = None) -> Json:
        return request(self.clients["m1"], f"$JS.API.{operation}.{STREAM}", body)

    def healthy(self) -> bool:
        """Whether the stream has a leader and two current replicas.  Creates it at first."""
        try:
            if not self.has_stream:
                self.api("STREAM.CREATE", {"name": STREAM, "storage": "file", "num_replicas": 3})
                self.has_stream = True
            group = self.api("STREAM.INFO")["cluster"]
        except (Failed, OSError):
            return False
        return "leader" in group and sum(r["current"] for r in group.get("replicas", [])) == 2

    def stream_info(self) -> Json:
        """Asks again after a timeout, so that one missing answer does not end a long run."""
        for _ in range(INFO_ATTEMPTS):
            try:
                return self.api("STREAM.INFO")
            except TimeoutError:
                continue
        raise Failed(f"NATS did not answer {INFO_ATTEMPTS} requests for the state of the stream")

    def port_of_leader(self, info: Json) -> int:
        if "leader" not in info["cluster"]:
            raise Failed("NATS has no leader")
        return self.clients[info["cluster"]["leader"]]

    def leader(self) -> int:
        """The clients' port of the server that leads the stream."""
        return self.port_of_leader(self.stream_info())

    def end(self) -> int:
        return int(self.stream_info()["state"]["last_seq"])

    def add_consumer(self, first: int) -> tuple[int, str]:
        """Returns the port of the consumer's server, and the subject to which it delivers.

        It is the cheapest kind: it pushes, takes no acknowledgements, and keeps its place in the
        memory of one server.  It starts when the subject has a subscriber."""
        for _ in range(INFO_ATTEMPTS):
            subject = uuid.uuid4().hex[:8]
            config = {"deliver_subject": subject, "deliver_policy": "by_start_sequence",
                      "opt_start_seq": first, "ack_policy": "none", "flow_control": True,
                      "idle_heartbeat": 60 * SECOND_NS, "num_replicas": 1, "mem_storage": True}
            try:
                info = self.api("CONSUMER.CREATE", {"stream_name": STREAM, "config": config})
                return self.port_of_leader(info), subject
            except (Failed, TimeoutError) as error:
                # After a pause, the servers first elect the leader that creates consumers.
                problem = error
                time.sleep(1)
        raise Failed(f"NATS created no consumer in {INFO_ATTEMPTS} attempts: {problem}")

    def traced_syncs(self) -> int | None:
        """The syncs of all servers during single appends; None if strace may not attach."""
        trace, port = self.folder / "syncs", self.leader()
        line = ["strace", "--follow-forks", f"--output={trace}",
                "--trace=fsync,fdatasync,sync_file_range,syncfs,sync,msync",
                *(f"--attach={process.pid}" for process in self.processes.values())]
        with subprocess.Popen(line, stderr=subprocess.PIPE, text=True) as strace:
            try:
                assert strace.stderr
                if not all("attached" in strace.stderr.readline() for _ in self.processes):
                    return None
                for _ in range(TRACED_APPENDS):
                    request(port, STREAM)
            finally:
                strace.terminate()
                strace.communicate()
        return len(re.findall(r"^\d+ +\w+\(", trace.read_text(), re.M))

    def has_synchronous_file(self) -> bool:
        """Whether a file is open with O_DSYNC or O_SYNC, so that its writes need no sync."""
        for process in self.processes.values():
            for info in pathlib.Path(f"/proc/{process.pid}/fdinfo").iterdir():
                try:
                    flags = int(re.findall(r"flags:\s+(\d+)", info.read_text())[0], 8)
                except FileNotFoundError:
                    continue
                if flags & os.O_DSYNC:
                    return True
        return False

    def describe(self) -> str:
        """The version, and whether it is seen to sync before it acknowledges."""
        version = run("nats-server", "--version").decode().split()[-1].lstrip("v")
        name = f"NATS JetStream {version}, with three replicas in files,"
        syncs = self.traced_syncs()
        if syncs is None:
            return f"{name} may or may not sync before it acknowledges: strace cannot attach to it."
        if self.has_synchronous_file():
            return f"{name} writes to files that it opens with O_DSYNC."
        # A durable append needs a sync at two of the three servers.
        verb = "syncs" if syncs >= 2 * TRACED_APPENDS else "does not sync"
        return (f"{name} {verb} before it acknowledges: strace saw {syncs} syncs during "
                f"{TRACED_APPENDS} single appends.")
