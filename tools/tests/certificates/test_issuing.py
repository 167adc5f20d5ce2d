"""What the commands for a cluster's folder sign, and what they refuse to sign."""

import pytest

from test_repeated_steps import Operator

CURVE = "-newkey ec -pkeyopt ec_paramgen_curve:P-256"
ROUND = "holdfast renew-certificates t --change-authority"


@pytest.fixture
def local(shell):
    return Operator(shell, "127.0.0.1")


def own_authority(kind, flags, name="own"):
    return (f"openssl req -x509 -noenc -days 3000 -subj '/CN={name}' {flags} "
            f"-addext keyUsage=critical,keyCertSign,cRLSign -out t/authorities/{kind}.pem "
            f"-keyout t/authorities/{kind}.key 2>/dev/null")


def test_further_names_stay_in_the_certificates(local):
    def names_of(member):
        return local.must(f"openssl x509 -noout -ext subjectAltName -in t/{member}/t-?.pem")

    local.new_cluster("--tls --also-name '*.t.example' --also-name 192.0.2.9")
    for command in ("new-member t 127.0.0.1", "renew-certificates t",
                    "renew-certificates t member1 --reissue",
                    "renew-certificates t member4 --new-key",
                    "renew-certificates t --change-authority 1",
                    "renew-certificates t --change-authority 2 --yes"):
        local.must(f"holdfast {command}")
        for member in ("member1", "member4"):
            assert "IP Address:127.0.0.1, DNS:*.t.example, IP Address:192.0.2.9" in names_of(member)
    for name in ("", "a,DNS:b", "*", "a.*.b"):
        local.fails(f"holdfast new-cluster --tls --also-name '{name}' 127.0.0.1", 2, "--also-name")


def test_addresses_are_written_in_their_short_form(local):
    local.must("holdfast new-cluster --name t --tls --data $PWD --port 1001 0:0:0:0:0:0:0:1 ::1")
    local.must("holdfast new-member t 0::1")
    local.must("grep -h ^address t/member3/*.toml | sort",
               "".join(f'address = "[::1]:{port}"\n' for port in (1001, 1002, 1003)))
    local.fails("holdfast new-cluster --tls 0:0::0", 2, "cannot be called")


@pytest.mark.parametrize("kind, flags, name", [
    ("clients", f"{CURVE} -addext extendedKeyUsage=serverAuth", "own"),
    ("members", f"{CURVE} -addext extendedKeyUsage=clientAuth", "own"),
    ("clients", f"{CURVE} -addext basicConstraints=CA:FALSE", "own"),
    ("members", f"{CURVE} -addext 'nameConstraints=permitted;IP:10.0.0.0/255.0.0.0'", "own"),
    ("clients", "-newkey ed25519", "own"),
    ("clients", "-newkey rsa:1024", "own"),
    ("clients", CURVE, "t clients"),
], ids=["for_servers", "for_clients", "no_authority", "other_hosts", "ed25519", "weak", "twin"])
def test_round_1_refuses_an_unfit_authority(local, kind, flags, name):
    local.new_cluster("--tls")
    before = local.contents("t/[mc]*/*")
    local.must(own_authority(f"{kind}-new", flags, name))
    local.fails(f"{ROUND} 1", 2, f"{kind}-new.pem is no fit authority")
    assert local.contents("t/[mc]*/*") == before
    local.must(f"{own_authority(f'{kind}-new', CURVE)} && {ROUND} 1")


def test_doctor_verifies_the_certificates_of_clients(local):
    local.running("--tls")
    local.must(own_authority("clients", f"{CURVE} -addext extendedKeyUsage=serverAuth"))
    local.must("holdfast renew-certificates t client --reissue")
    local.must("for m in t/member?; do cp t/authorities/clients.pem $m/t-clients.pem; done")
    local.fails("holdfast doctor t", 13, "the machines refuse the certificate of client")


def test_a_round_waits_for_a_silent_member(local):
    local.running("--tls")
    local.stop("t-3")
    local.paste(local.steps(f"{ROUND} 1"))
    local.until("! holdfast doctor t | grep 'uses other certificates'")
    before = local.contents("t/*/*.pem")
    local.fails(f"{ROUND} 2", 6, "member3 does not say whether it has round 1")
    assert local.contents("t/*/*.pem") == before
    local.must(f"{ROUND} 2 --yes", "Round 2 of 3...")
