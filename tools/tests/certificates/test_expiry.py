"""An expired certificate gets nothing more, on an open connection or in a resumed session."""

import queue
import subprocess
import time

import grpc
import pytest
from grpc.experimental import session_cache

import holdfast
from cluster_testing import PATIENCE
from secured import Secured

# Every connection of the test has to be made within this many seconds.
LIFE = 15
LOG, FROM_0 = "/holdfast.v1.Log/", b"\x08\x00"
# An AppendStreamRequest with one entry, of four bytes that follow.
ONE_ENTRY = b"\x0a\x06\x0a\x04"


@pytest.fixture
def secured(programs, tmp_path):
    cluster = Secured(programs, tmp_path)
    try:
        yield cluster
    finally:
        cluster.kill_all()


@pytest.mark.real
def test_expired_client(secured):
    members, clients = (secured.signer.authority(name) for name in ("members", "clients"))
    secured.write(members, clients, '[roles]\nread = ["shop"]\nappend = ["shop"]\n')
    secured.run()
    secured.ask(secured.client_config, "append", "early").check_returncode()
    short = secured.signer.leaf("shop", clients, LIFE)
    config = secured.client("shop", short)
    credentials = grpc.ssl_channel_credentials(
        secured.trusted.encode(), short.key.read_bytes(), short.file.read_bytes())
    options = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0),
               ("grpc.ssl_session_cache", session_cache.ssl_session_cache_lru(4))]

    def connect():
        return grpc.secure_channel(secured.grpc_addresses()[0], credentials, options)

    native, native_renewed = readers = [
        subprocess.Popen([secured.programs / "holdfast", "tail", "--from", "0", "--config", file],
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        for file in (secured.client("forgotten", short), config)]
    requests = queue.SimpleQueue()
    try:
        with connect() as channel, holdfast.Client.open(config) as renewed:
            tail, followed = channel.unary_stream(LOG + "Tail")(FROM_0), renewed.tail(0)
            appends = channel.stream_stream(LOG + "AppendStream")(iter(requests.get, None))
            assert any(b"early" in page for page in tail) and next(followed).data == b"early"
            assert all(b"early" in reader.stdout.readline() for reader in readers)
            requests.put(ONE_ENTRY + b"good")
            next(appends)
            assert next(followed).data == b"good"
            secured.give("shop", secured.signer.leaf("shop", clients))

            time.sleep(max(0, short.ends + 1.1 - time.time()))
            secured.ask(secured.client_config, "append", "secret").check_returncode()
            requests.put(ONE_ENTRY + b"late")
            with pytest.raises(grpc.RpcError, match="has expired"):
                next(appends)
            with pytest.raises(grpc.RpcError, match="has expired"):
                assert not any(b"secret" in page for page in tail)
            # Only a resumed session gets far enough for this answer.  Debian's gRPC resumes it.
            with connect() as resumed:
                for used in (channel, resumed):
                    for method in (LOG + "Append", "/grpc.health.v1.Health/Check"):
                        with pytest.raises(grpc.RpcError, match="client's certificate has expired"):
                            used.unary_unary(method)(b"", timeout=PATIENCE)
            assert next(followed).data == b"secret"
            assert [entry.data for entry in renewed.read()] == [b"early", b"good", b"secret"]
        said = native.communicate(timeout=PATIENCE)[0]
        assert b"secret" not in said and b"expired" in said
        assert any(b"secret" in line for line in native_renewed.stdout)
    finally:
        requests.put(None)
        for reader in readers:
            reader.kill()
            reader.wait()
