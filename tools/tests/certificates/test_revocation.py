"""A revoked certificate gets nothing at any port; certificates are reissued."""

import json
import socket
import ssl

import grpc
import pytest

from applied import applied_site  # noqa: F401
from files_test import WAIT
from secured import error_after_handshake

TAIL, CHECK, WATCH = ("/holdfast.v1.Log/Tail", "/grpc.health.v1.Health/Check",
                      "/grpc.health.v1.Health/Watch")
FROM_1 = b"\x08\x01"
SERVING = b"\x08\x01"


@pytest.fixture
def local(site):
    site.running("--tls")
    return site


def files_of(operator, holder):
    """The authority, the key and the certificate."""
    (key,) = (operator.folder / "t" / holder).glob("*.key")
    return key.with_name("t-members.pem"), key, key.with_suffix(".pem")


def is_admitted(operator, holder, port):
    """At a port for members or clients, with the checks of a strict client."""
    authority, key, certificate = files_of(operator, holder)
    context = ssl.create_default_context(cafile=authority)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.load_cert_chain(certificate, key)
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 30),
                             server_hostname="127.0.0.1") as connection:
        return "REVOKED" not in error_after_handshake(connection)


def test_removed_member(local):
    local.must("holdfast new-member t 127.0.0.1 && holdfast new-listener t 127.0.0.1")
    local.apply()
    local.fails("holdfast revoke t/member3", 6, "member 3 runs with that key")
    local.must(f"holdfast member remove 3 --keep-key {WAIT}")
    local.must("holdfast tail --from 1 --config t/member3 --member 1 >seen 2>&1 & reader=$!")
    local.append()
    local.until(f"holdfast read --local --at {local.address(103)} | grep -c entry | grep 2")
    local.until("grep -c entry seen | grep 2")
    local.must("cp -r t/member3 kept && holdfast renew-certificates t")
    for _ in range(2):
        local.must("holdfast revoke kept", "Revoked:... t member 3")
    local.must("holdfast append secret")
    local.until(f"holdfast read --at {local.address(105)} | grep secret")
    local.until("grep revoked seen")
    local.must("! grep secret seen")
    assert "secret" not in local.must(f"holdfast read --local --at {local.address(103)}")
    local.catch_up()
    ports = [local.port + kind + n for kind in (0, 100) for n in (0, 1, 3, 4)]
    assert not any(is_admitted(local, "member3", port) for port in ports)
    assert all(is_admitted(local, "member2", port) for port in ports)

    # A restart and a lost disk do not forget it.
    local.stop("t-1")
    local.must("rm -r t-1; holdfastd --config t/member1 2>>1.log &")
    local.must("holdfast status", "...\n1 VOTING ...")
    assert not is_admitted(local, "member3", local.port)
    local.stop("t-2")
    local.must("holdfastd --config t/member2 2>>2.log &")
    local.until("grep event=ready 2.log")
    assert not is_admitted(local, "member3", local.port + 1)

    local.must(f"holdfast revoke --undo t/member3 {WAIT}", "No key is revoked.")
    local.until(f"holdfast read --local --at {local.address(103)} | grep secret")


def test_grpc(site):
    local = site
    local.running(f"--tls --grpc-port {local.port + 204}")
    local.must("holdfast new-client t audit:read --pem-files")
    local.catch_up()
    credentials = grpc.ssl_channel_credentials(
        *(file.read_bytes() for file in files_of(local, "client-audit")))
    options = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)]

    def connect():
        return grpc.secure_channel(local.address(205), credentials, options)

    with connect() as channel:
        tail, health = channel.unary_stream(TAIL)(FROM_1), channel.unary_stream(WATCH)(b"")
        while b"entry" not in next(tail):
            pass
        # A new member says NOT_SERVING first.  The stream must be drained before the revocation.
        assert SERVING in health
        local.must("holdfast status --readers", "...\naudit 127.0.0.1:... member 1 ...")
        local.must("holdfast revoke t/client-audit && holdfast append secret")
        with pytest.raises(grpc.RpcError, match="is revoked"):
            assert not any(b"secret" in page for page in tail)
        local.must("holdfast catchup")
        with connect() as second:
            for used in (channel, second):
                for method in ("/holdfast.v1.Log/Status", "/holdfast.v1.Log/Append", CHECK):
                    with pytest.raises(grpc.RpcError, match="is revoked"):
                        used.unary_unary(method)(b"", timeout=30)
        local.stop("t-1")
        with pytest.raises(grpc.RpcError):
            assert not any(health)


def test_mistakes(local):
    for given, says in (("missing", "cannot be read"),
                        ("t/authorities/members.key", "no certificate"),
                        ("t/authorities/members.pem", "is an authority")):
        local.fails(f"holdfast revoke {given}", 2, says)
    local.fails("holdfast revoke t/client", 6, "this request came with that certificate")
    keys = " ".join(f"{n:064X}" for n in range(257))
    local.fails(f"holdfast revoke {keys}", 6, "at most 256 revocations")
    assert json.loads(local.must("holdfast revoke --json"))["revoked"] == []
    local.must("holdfast new-client t shop:append")
    local.fails("holdfast revoke --config t/client-shop t/member1", 6, "lacks the role administer")


def test_reissue(local):
    local.must("holdfast new-cluster --name t --tls --output other db1")
    local.must("cp other/member1/t.pem t/member2/t-2.pem && cp t/member1/t-1.pem before")
    said = local.fails("holdfast renew-certificates t", 2, "the other certificates are renewed")
    local.must("! cmp -s before t/member1/t-1.pem")
    local.must(said.split("`")[1])
    local.must("openssl verify -x509_strict -verify_ip 127.0.0.1 -CAfile t/authorities/members.pem "
               "t/member2/t-2.pem")
    local.must("cp -r t/member3 stolen")
    local.must("holdfast renew-certificates t member3 --new-key")
    local.apply("--skip member3", "...is not revoked yet, because that machine uses it...")
    local.apply(shown="...revoked the old key of t member 3...")
    local.must("holdfast catchup")
    local.fails("holdfast read --config stolen --deadline 1s", 7, "revoked")
    local.has_all()


def test_a_repeated_new_key_still_revokes_the_first(local):
    local.must("holdfast new-client t shop:read")
    local.must("cp -r t/client-shop stolen")
    for _ in range(2):
        local.must("holdfast renew-certificates t client-shop --new-key")
    local.apply(shown="...revoke the old key of shop...")
    local.catch_up()
    local.fails("holdfast read --config stolen --deadline 1s", 7, "revoked")
    local.apply(shown="Nothing to do...")
    local.must("holdfast read --config t/client-shop")


def test_the_wrong_folder_is_noticed(local):
    local.must("holdfast new-cluster --name t --tls --output other db1")
    local.fails("holdfast revoke other/client", 2, "is of another cluster")
    local.stop("t-3")
    local.must(f"holdfast revoke t/member3 {WAIT} 2>&1", "...the address of member 3...Revoked:...")
