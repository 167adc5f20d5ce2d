"""With the same file, the Python client reaches what the command `holdfast` reaches."""

import socket
import threading
import time

import pytest

import holdfast
from applied import Applied
from cluster_testing import PATIENCE
from holdfast._call import Call
from ports import free_ports

pytestmark = pytest.mark.night("python")


@pytest.fixture
def secured(shell):
    """A running cluster with TLS and gRPC, in the folder t."""
    operator = Applied(shell)
    operator.running(f"--tls --grpc-port {operator.port + 204}")
    return operator


def test_a_proxy_for_the_internet_is_ignored(cluster, monkeypatch):
    for name in ("grpc_proxy", "https_proxy", "http_proxy"):
        monkeypatch.setenv(name, f"http://127.0.0.1:{free_ports(1)[0]}")
    for name in ("no_grpc_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
    with holdfast.Client.open(cluster.client_config) as client:
        position = client.append(b"x", timeout=PATIENCE)
        assert next(client.read(position)).data == b"x"


def test_names_are_looked_up_by_the_system(cluster, monkeypatch):
    look_up, may_answer = socket.getaddrinfo, threading.Event()

    def only_here(host, port, **options):
        if host == b"silent.invalid":
            may_answer.wait()
        if host != b"db.invalid":
            raise socket.gaierror(socket.EAI_NONAME, "no such name")
        # The members do not listen at the first address.
        return look_up("::1", port, **options) + look_up("127.0.0.1", port, **options)

    monkeypatch.setattr(socket, "getaddrinfo", only_here)
    port = cluster.grpc_addresses()[0].partition(":")[2]
    with holdfast.Client(f"db.invalid:{port}", follow_members=False) as client:
        position = client.append(b"x", timeout=PATIENCE)
        assert next(client.read(position)).data == b"x"
    with holdfast.Client([f"other.invalid:{port}", f"silent.invalid:{port}"]) as client:
        with pytest.raises(holdfast.Unavailable, match="(?s)no such name.*silent.invalid has not"):
            client.append(b"x", timeout=1)
    may_answer.set()


def test_members_may_share_a_certificate_as_pods_do(shell, monkeypatch):
    pods = Applied(shell)
    pods.write(f"--tls --grpc-port {pods.port + 204} --also-name '*.pods.invalid'")
    pods.must("for n in 2 3; do for end in pem key; do cp t/member1/t-1.$end t/member$n/t-$n.$end; "
              "done; done")
    pods.apply()
    pods.append()
    pods.stop("t-1")
    look_up = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _, *rest, **options:
                        look_up("127.0.0.1", *rest, **options))
    files = [pods.folder / "t/client" / name
             for name in ("t-members.pem", "t-client.pem", "t-client.key")]
    addresses = [f"t-{n}.pods.invalid:{pods.port + 204 + n}" for n in range(3)]
    with holdfast.Client(addresses, tls=holdfast.Tls(*files), follow_members=False) as client:
        position = client.append(b"x", timeout=PATIENCE)
        assert next(client.read(position, batch_timeout=PATIENCE)).data == b"x"


def test_an_ipv6_address_may_have_any_form(shell):
    port = free_ports(1)[0]
    shell.must(f'holdfast new-cluster --name t --tls --port 7001 --grpc-port {port} '
               '--data "$PWD/data" ::1')
    shell.must("mkdir -p data && holdfast init --config t/member1")
    shell.must("holdfastd --config t/member1 2> member.log &")
    (file,) = (shell.folder / "t/client").glob("*.toml")
    file.write_text(file.read_text().replace("[::1]", "[0:0:0:0:0:0:0:1]"))
    with holdfast.Client.open(file, follow_members=False) as client:
        position = client.append(b"x", timeout=PATIENCE)
        assert next(client.read(position)).data == b"x"


def test_a_tail_after_a_change_of_the_authority(secured):
    secured.must("cp -r t/client forgotten")
    with holdfast.Client.open(secured.folder / "t/client") as renewed, \
            holdfast.Client.open(secured.folder / "forgotten") as forgotten:
        goes_on, ends = renewed.tail(), forgotten.tail()
        for _ in range(2):
            secured.must("holdfast renew-certificates t --change-authority --yes")
        secured.apply("--restart")
        secured.must(f"holdfast append news --deadline {PATIENCE}s")
        assert next(goes_on).data == b"news"
        with pytest.raises(holdfast.ConfigError, match="refuses the machine's certificate"):
            next(ends)


def test_a_client_of_another_authority_is_told_so(secured):
    secured.must("holdfast new-cluster --name t --tls --output other db1")
    secured.must("cp other/client/t-client.{pem,key} t/client")
    secured.stop("t-3")
    with holdfast.Client.open(secured.folder / "t/client") as client:
        with pytest.raises(holdfast.ConfigError, match="refuses this client's certificate"):
            client.tail(outage_timeout=PATIENCE)


def test_pauses_grow_during_an_outage(monkeypatch):
    clock, pauses = time.monotonic, []
    monkeypatch.setattr(Call, "_pause", lambda _, seconds: pauses.append(seconds) or ())
    monkeypatch.setattr(time, "monotonic", lambda: clock() + sum(pauses))
    with holdfast.Client(f"127.0.0.1:{free_ports(1)[0]}") as client:
        with pytest.raises(holdfast.Unavailable):
            client.append(b"x", timeout=60)
    assert len(pauses) < 100 and 1 <= max(pauses) <= 2
