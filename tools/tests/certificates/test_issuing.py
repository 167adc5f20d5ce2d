"""What the commands for a cluster's folder sign, and what they refuse to sign."""

import pytest

from applied import NOTHING, ONE_FILE, applied_site  # noqa: F401

CURVE = "-newkey ec -pkeyopt ec_paramgen_curve:P-256"
CHANGE = "holdfast renew-certificates t --change-authority --yes"
SKIP_ALL = "--skip member1 --skip member2 --skip member3"


def own_authority(kind, flags, name="own"):
    return (f"openssl req -x509 -noenc -days 3000 -subj '/CN={name}' {flags} "
            f"-addext keyUsage=critical,keyCertSign,cRLSign -out t/authorities/{kind}.pem "
            f"-keyout t/authorities/{kind}.key 2>/dev/null")


def test_further_names_stay_in_the_certificates(site):
    def names_of(member):
        return site.must(f"openssl x509 -noout -ext subjectAltName -in t/{member}/t-?.pem")

    site.running("--tls --also-name '*.t.example' --also-name 192.0.2.9")
    for command in ("new-member t 127.0.0.1", "renew-certificates t",
                    "renew-certificates t member1 --reissue",
                    "renew-certificates t member4 --new-key",
                    "apply t --yes", *2 * [CHANGE.removeprefix("holdfast ")]):
        site.must(f"holdfast {command}")
        for member in ("member1", "member4"):
            assert "IP Address:127.0.0.1, DNS:*.t.example, IP Address:192.0.2.9" in names_of(member)
    for name in ("", "a,DNS:b", "*", "a.*.b"):
        site.fails(f"holdfast new-cluster --tls --also-name '{name}' 127.0.0.1", 2, "--also-name")


def test_addresses_are_written_in_their_short_form(site):
    site.must("holdfast new-cluster --name t --tls --data $PWD --port 1001 0:0:0:0:0:0:0:1 ::1")
    site.must("holdfast new-member t 0::1")
    site.must("grep -h ^address t/member3/*.toml | sort",
              "".join(f'address = "[::1]:{port}"\n' for port in (1001, 1002, 1003)))
    site.fails("holdfast new-cluster --tls 0:0::0", 2, "cannot be called")


@pytest.mark.parametrize("kind, flags, name", [
    ("clients", f"{CURVE} -addext extendedKeyUsage=serverAuth", "own"),
    ("members", f"{CURVE} -addext extendedKeyUsage=clientAuth", "own"),
    ("clients", f"{CURVE} -addext basicConstraints=CA:FALSE", "own"),
    ("members", f"{CURVE} -addext 'nameConstraints=permitted;IP:10.0.0.0/255.0.0.0'", "own"),
    ("clients", "-newkey ed25519", "own"),
    ("clients", "-newkey rsa:1024", "own"),
    ("clients", CURVE, "t clients"),
], ids=["for_servers", "for_clients", "no_authority", "other_hosts", "ed25519", "weak", "twin"])
def test_a_change_refuses_an_unfit_authority(site, kind, flags, name):
    site.write("--tls")
    site.must("rm t/pending.toml")
    holders = "cat t/[mc]*/* | sha256sum"
    before = site.must(holders)
    site.must(own_authority(f"{kind}-new", flags, name))
    site.fails(f"{CHANGE} {SKIP_ALL}", 2, f"{kind}-new.pem is no fit authority")
    site.must(holders, before)
    site.must(f"{own_authority(f'{kind}-new', CURVE)} && {CHANGE} {SKIP_ALL}")


def test_apply_verifies_the_certificates_of_clients(site):
    site.write("--tls")
    site.must(own_authority("clients", f"{CURVE} -addext extendedKeyUsage=serverAuth"))
    site.must("holdfast renew-certificates t client --reissue")
    site.must("for m in t/member?; do cp t/authorities/clients.pem $m/t-clients.pem; done")
    site.must("holdfast apply t --dry-run", "...the machines refuse the certificate of client...")


@pytest.mark.parametrize("flags", ["", "--authorities"])
def test_renewal(site, flags):
    site.running(ONE_FILE)
    site.must("cp -r t/client-shop old")
    files, processes = site.snapshot(), site.processes()
    site.must(f"holdfast renew-certificates t {flags}", "...t/client-shop...Next: holdfast apply t")
    assert all(text != files[file] for file, text in site.snapshot().items()
               if file.suffix == ".toml")
    with site.writer("old"):
        site.apply(shown="...give member1 ...without a restart (certificates)...")
    site.apply(shown=NOTHING)
    assert site.processes() == processes
    site.must("holdfast read --config old && stat -c %a t/*/*.toml | uniq", "...\n600")
    site.has_all()
