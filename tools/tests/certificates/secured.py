"""A cluster with TLS, whose PEM files a test writes one by one."""

import pathlib
import re
import signal
import socket
import ssl
import subprocess
import urllib.request

import grpc
from cluster import Cluster, free_ports
from cluster_testing import ALL_MAY, PATIENCE, await_members, wait_until
from signed import Signed, Signer, pem

Done = subprocess.CompletedProcess[str]


def error_after_handshake(connection: ssl.SSLSocket) -> str:
    """What a port for members or clients says to the connection's certificate, if anything."""
    # An alert comes at once; otherwise the member waits for a hello, and then gives up.
    socket.socket.shutdown(connection, socket.SHUT_WR)
    try:
        connection.recv(1)
    except ssl.SSLError as error:
        return str(error)
    except BrokenPipeError:
        pass  # OpenSSL 3.5 tries to answer the member's silent end with an alert of its own.
    return ""


class Secured(Cluster):
    """Each bearer has the files .pem and .key, .members.pem and .clients.pem."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        super().__init__(programs, folder / "cluster")
        self.signer = Signer(folder / "signed")
        self.trusted = ""

    def file(self, bearer: int | str, ending: str) -> pathlib.Path:
        name = bearer if isinstance(bearer, str) else f"member{bearer}"
        return self.folder / f"{name}.{ending}"

    def table(self, bearer: str) -> str:
        return (
            f'\n[tls]\ncertificate = "{bearer}.pem"\nkey = "{bearer}.key"\n'
            f'authority = "{bearer}.members.pem"\nclient_authority = "{bearer}.clients.pem"\n'
        )

    def give(self, bearer: int | str, *chain: Signed) -> None:
        self.file(bearer, "pem").write_text(pem(*chain))
        self.file(bearer, "key").write_text(chain[0].key.read_text())

    def trust(self, bearer: int | str, members: list[Signed], clients: list[Signed]) -> None:
        self.file(bearer, "members.pem").write_text(pem(*members))
        self.file(bearer, "clients.pem").write_text(pem(*clients))

    def write(self, members: Signed, clients: Signed, roles: str = "", more: str = "") -> None:
        """All files; the client of Cluster.call() has a certificate of the members' authority."""
        if "[roles]" not in roles:
            roles += ALL_MAY
        self.configure(
            free_ports(12),
            more,
            lambda bearer: self.table(bearer) + ("" if bearer == "client" else roles),
        )
        self.trusted = pem(members)
        for bearer in ("member1", "member2", "member3", "client"):
            self.give(bearer, self.signer.leaf(bearer, members))
            self.trust(bearer, [members], [clients])

    def run(self) -> int:
        """Starts the members; returns the coordinator."""
        self.initialise()
        self.start_all()
        return int(await_members(self))

    def client(self, name: str, *chain: Signed) -> pathlib.Path:
        """The configuration of a client that sends `chain`."""
        self.give(name, *chain)
        self.file(name, "members.pem").write_text(self.trusted)
        head = self.client_config.read_text().partition("\n[tls]")[0]
        self.file(name, "toml").write_text(head + self.table(name))
        return self.file(name, "toml")

    def ask(self, config: pathlib.Path, command: str, *arguments: object) -> Done:
        patience = ("--deadline", f"{PATIENCE}s")
        done: Done = self.call(command, *arguments, *patience, config=config, timeout=2 * PATIENCE)
        return done

    def check(self, member: int) -> Done:
        line = [self.programs / "holdfastd", "--check", "--config", self.config(member)]
        return subprocess.run(line, text=True, capture_output=True, timeout=PATIENCE)

    def logged(self, member: int, pattern: str, since: int = 0) -> str:
        """Waits for a match after so many characters of the log; returns the text from there."""
        wait_until(lambda: re.search(pattern, self.log(member).read_text()[since:]), pattern, self)
        return str(self.log(member).read_text()[since:])

    def reload(self, member: int, pattern: str) -> str:
        since = len(self.log(member).read_text())
        self.processes[member].send_signal(signal.SIGHUP)
        return self.logged(member, pattern, since)

    def page(self, member: int, path: str) -> str:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://127.0.0.1:{self.ports_of(member)[2]}{path}"
        with opener.open(url, timeout=PATIENCE) as got:
            return str(got.read().decode())

    def connect(self, port: int, name: str) -> ssl.SSLSocket:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.set_alpn_protocols(["h2"])
        context.load_cert_chain(self.file(name, "pem"), self.file(name, "key"))
        return context.wrap_socket(socket.create_connection(("127.0.0.1", port), PATIENCE))

    def admits(self, port: int, name: str) -> bool:
        """Whether a port for members or clients accepts the certificate of that bearer."""
        with self.connect(port, name) as connection:
            return "ALERT" not in error_after_handshake(connection)

    def shows(self, port: int, certificate: Signed) -> bool:
        with self.connect(port, "client") as connection:
            return connection.getpeercert(True) == ssl.PEM_cert_to_DER_cert(pem(certificate))

    def by_grpc(self, port: int, name: str, method: str) -> grpc.StatusCode:
        """The result of a call with an empty request, on a new connection."""
        credentials = grpc.ssl_channel_credentials(
            self.trusted.encode(), *(self.file(name, end).read_bytes() for end in ("key", "pem"))
        )
        options = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)]
        with grpc.secure_channel(f"127.0.0.1:{port}", credentials, options) as channel:
            try:
                channel.unary_unary(f"/holdfast.v1.Log/{method}")(b"", timeout=PATIENCE)
            except grpc.RpcError as error:
                return error.code()
        return grpc.StatusCode.OK
