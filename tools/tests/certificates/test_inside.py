"""A machine or a client is one file, with its certificates and its key inside."""

import base64
import re
import subprocess

import grpc
import pytest

import holdfast
from applied import Applied
from cluster_testing import PATIENCE, await_members, wait_until
from secured import Secured
from signed import pem

pytestmark = pytest.mark.night("operations")

ROLES = '[roles]\nread = ["shop"]\nappend = ["shop"]\n'
PEM_LINE = re.compile(r'^(certificate|key|authority|client_authority) = "(.*)"$', re.MULTILINE)


def put_inside(config):
    """Returns the text that the file had."""
    before = config.read_text()
    replace(config, PEM_LINE.sub(
        lambda line: f"{line[1]} = '''\n{(config.parent / line[2]).read_text()}'''", before))
    return before


def replace(config, text):
    draft = config.with_suffix(".new")
    draft.touch(0o600)
    draft.write_bytes(text.encode())
    draft.rename(config)


def swap(config, old, new):
    """One rename gives the file the certificate and key of `new`."""
    text = config.read_text()
    assert old.key.read_text() in text
    replace(config, text.replace(pem(old), pem(new))
            .replace(old.key.read_text(), new.key.read_text()))


def shows_key(text, key):
    body = "".join(key.splitlines()[1:-1])
    return any(body[at:at + 12] in text for at in range(len(body) - 12))


@pytest.fixture
def site(programs, tmp_path):
    """Three members, not yet started, and the client `shop`.  No PEM file is left."""
    made = Secured(programs, tmp_path)
    made.members, made.clients = (made.signer.authority(name) for name in ("members", "clients"))
    made.write(made.members, made.clients, ROLES)
    made.first = made.signer.leaf("member1", made.members)
    made.give(1, made.first)
    made.own = made.signer.leaf("shop", made.clients)
    made.shop = made.client("shop", made.own)
    made.trust("shop", [made.members], [made.clients])
    for config in made.folder.glob("*.toml"):
        put_inside(config)
    for file in (*made.folder.glob("*.pem"), *made.folder.glob("*.key")):
        file.unlink()
    try:
        yield made
    finally:
        made.kill_all()


def test_one_rename_renews_a_machine(site):
    recording = site.folder / "recording"
    site.initialise()
    site.start(1, "--record", recording)
    site.start(2)
    site.start(3)
    await_members(site)
    assert "member1.toml (tls.certificate)" in site.check(1).stdout
    site.ask(site.shop, "append", "one").check_returncode()
    # These PEM files are only for the connections of the test itself.
    site.give("client", site.own)
    member_port, client_port, _, grpc_port = site.ports_of(1)
    assert site.by_grpc(grpc_port, "client", "Status") == grpc.StatusCode.OK

    second = site.signer.leaf("member1", site.members)
    swap(site.config(1), site.first, second)
    wait_until(lambda: site.shows(grpc_port, second), "gRPC needs no SIGHUP", site)
    assert site.shows(client_port, site.first)
    assert "configuration_" not in site.reload(1, "certificates_read")
    assert site.shows(client_port, second) and site.shows(member_port, second)

    stranger = site.signer.leaf("member1", site.signer.authority("strangers"))
    swap(site.config(1), second, stranger)
    site.reload(1, r"certificates_refused.*\(tls.authority\) did not sign")
    assert site.shows(client_port, second)
    assert site.check(1).returncode == 2

    pages = [site.page(1, path) for path in ("/metrics", "/status.json")]
    assert site.stop(1) == 0
    kept = [file.read_text(errors="replace")
            for file in (recording, site.log(1), site.data(1) / "flight") if file.exists()]
    for leaf in (site.first, second, stranger):
        assert not any(shows_key(text, leaf.key.read_text()) for text in pages + kept)
    subprocess.run([site.programs / "holdfast-sim", "replay", recording], check=True)


@pytest.mark.parametrize("trouble", ["expired", "revoked"])
def test_one_rename_renews_running_clients(site, trouble):
    site.run()
    site.ask(site.client_config, "append", "early").check_returncode()
    old = site.signer.leaf("shop", site.clients, 15 if trouble == "expired" else 3600)
    swap(site.shop, site.own, old)
    copy = site.folder / "copy-without-ending"
    copy.write_text(site.shop.read_text())
    line = [site.programs / "holdfast", "tail", "--from", "0", "--config", site.shop]
    with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as native:
        try:
            with holdfast.Client.open(site.shop) as client:
                followed = client.tail(0)
                assert next(followed).data == b"early" and b"early" in native.stdout.readline()
                swap(site.shop, old, site.own)
                if trouble == "revoked":
                    site.ask(site.client_config, "revoke", copy).check_returncode()
                wait_until(lambda: site.call("catchup", "--deadline", "1s", config=copy).returncode
                           and trouble in site.call("catchup", "--deadline", "1s",
                                                    config=copy).stderr, trouble, site)
                site.ask(site.client_config, "append", "late").check_returncode()
                assert next(followed).data == b"late"
            assert any(b"late" in each for each in native.stdout)
        finally:
            native.kill()


def test_files_as_people_save_them(site):
    site.run()
    good = site.shop.read_text()
    for text in ("\ufeff" + good.replace("\n", "\r\n"),
                 good.replace("\n", "  \n\t  "),
                 good.replace("'''\n", '"""\n').replace("'''", '"""'),
                 good.replace("-----BEGIN", "Bag Attributes\n\n\ufeff-----BEGIN"),
                 re.sub(r"(?s)'''\n(.*?)'''", lambda m: '"' + m[1].replace("\n", "\\n") + '"',
                        good)):
        replace(site.shop, text)
        site.ask(site.shop, "append", "x").check_returncode()
        with holdfast.Client.open(site.shop) as client:
            client.append(b"x", timeout=PATIENCE)


def test_no_message_shows_the_key(site):
    good, key = site.config(1).read_text(), site.first.key.read_text()
    value, lines = f"'''\n{key}'''", key.splitlines(keepends=True)
    other = site.own.key.read_text()
    for wrong, message in (
        (key, "three quotes"),
        (f'"{key}"', "three quotes"),
        (f"'''{lines[0]}'''\n{''.join(lines[1:])}", "three quotes"),
        (f"'''\n{key}", "three quotes"),
        (f"'''\n{''.join(lines[1:])}'''", "tls.key: is neither a path nor a whole PEM text"),
        (f"'''\n{''.join(lines[:-1])}'''", "tls.key: is neither"),
        (f"'{' '.join(key.splitlines())}'", "tls.key: is neither"),
        (f"'{''.join(key.splitlines()[1:-1])}'", "tls.key: is neither"),
        (f"'{base64.b64encode(key.encode()).decode()}'", "tls.key: is neither"),
        (f"'''\n{lines[0]}{''.join(lines[2:])}'''", "(tls.key): cannot be read as the key"),
        (f"'''\n{other}'''", "(tls.key): is not the key of"),
        (f"[{value}]", "tls.key: must be a string"),
    ):
        replace(site.config(1), good.replace(value, wrong))
        with pytest.raises(holdfast.ConfigError) as raised:
            holdfast.Client.open(site.config(1))
        for done in (site.check(1), site.call("status", config=site.config(1))):
            assert done.returncode == 2 and message in done.stdout + done.stderr, wrong
            said = done.stdout + done.stderr + str(raised.value)
            assert not shows_key(said, key) and not shows_key(said, other), wrong
    replace(site.config(1), re.sub("\naddress = .*", lambda _: f"\naddress = {value}", good))
    done = site.check(1)
    assert "holds a private key" in done.stderr and not shows_key(done.stderr, key)


def test_doctor_warns_of_a_key_that_all_can_read(site):
    def examine():
        return site.call("doctor", "--json", "--deadline", "100ms", config=site.shop).stdout

    assert "can read the key" not in examine()
    site.shop.chmod(0o644)
    assert f"every user can read the key {site.shop} (tls.key)" in examine()


def test_a_machine_agrees_with_its_folder_wherever_the_certificates_are(shell):
    operator = Applied(shell)
    operator.running("--tls")
    operator.append()
    processes = operator.processes()
    operator.must("cp -r t beside")
    for config in operator.folder.glob("t/*/*.toml"):
        put_inside(config)
    operator.apply()
    assert operator.processes() == processes
    for folder in ("t", "beside"):
        operator.must(f"holdfast apply {folder} --dry-run", "Nothing to do...")

    # A command that edits the file leaves the texts as they are.
    (config,) = operator.folder.glob("t/client/*.toml")
    before = config.read_text()
    replace(config, "[[members]]".join(before.split("[[members]]")[:2]))
    operator.apply()
    assert config.read_text() == before and config.stat().st_mode & 0o077 == 0
