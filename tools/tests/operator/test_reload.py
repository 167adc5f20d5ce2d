"""SIGHUP refuses a file with which a start fails, and names the keys that need a restart."""

import re
import signal
import socket
import subprocess

import pytest

from cluster_testing import PATIENCE, wait_until
from ports import free_ports


@pytest.fixture
def member(new_cluster):
    """A cluster of which only member 1 runs."""
    cluster = new_cluster()
    cluster.start(1)
    wait_until(lambda: "event=ready" in cluster.log(1).read_text(), "member 1 is ready", cluster)
    return cluster


def reload(cluster, text):
    """Returns what member 1 logs about that content of its file."""
    since = len(cluster.log(1).read_bytes())
    cluster.config(1).write_bytes(text.encode())
    cluster.processes[1].send_signal(signal.SIGHUP)

    def said():
        return cluster.log(1).read_bytes()[since:].decode()

    wait_until(lambda: re.search("(configuration_refused|certificates_read).*\n", said()),
               "the member reads its file", cluster)
    return said()


def test_a_file_with_which_the_start_fails_is_reported(member):
    good = member.config(1).read_text()
    for name, content in (("strange", "notes"), ("of_service", "service")):
        (member.folder / name).mkdir()
        (member.folder / name / content).touch()
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        foreign = {
            'says "cluster': good.replace(f"id = {member.id()}", "id = 5"),
            'says "log 1': good.replace("[cluster]", "[cluster]\nlog = 2"),
            'says "member 1': good.replace("[member]\nid = 1", "[member]\nid = 2"),
            "no [member] table": member.client_config.read_text(),
        }
        files = foreign | {
            "belongs to another member": good.replace("data1", "data2"),
            "cannot be created": good.replace("data1", "none/data1"),
            "holds notes": good.replace("data1", "strange"),
            "log of a service": good.replace("data1", "of_service"),
            "none.pem": good + '[tls]\ncertificate = "none.pem"\nkey = "none.pem"\n'
                               'authority = "none.pem"\n',
            f"listen at 127.0.0.1:{port}": f'{good}[listen]\nhttp_address = "127.0.0.1:{port}"\n',
        }
        for cause, text in files.items():
            level = '\n[log]\nlevel = "error"\n' if cause in foreign else ""
            said = reload(member, text + level).replace('\\"', '"')
            assert "could not start with this file" in said and cause in said
            assert ("certificates_read" in said) == (cause not in foreign)
        assert "certificates_read" in reload(member, good), "the log level has not changed"

        member.stop(1)
        for cause, text in files.items():
            member.config(1).write_text(text)
            start = subprocess.run([member.programs / "holdfastd", "--config", member.config(1)],
                                   capture_output=True, text=True, timeout=PATIENCE)
            assert start.returncode > 0, cause


def test_keys_that_need_a_restart_are_named(member):
    good = member.config(1).read_text()
    _, client_port, http_port, _ = member.ports_of(1)
    for keys, text in {
        "store.reserve, tunables.window":
            good + '[store]\nreserve = "1MiB"\n[tunables]\nwindow = 9\n[log]\nlevel = "info"\n',
        "member.data_directory": good.replace("data1", "new"),
        "members": good.replace(f':{http_port}"', f':{free_ports(1)[0]}"'),
        # The member's own ports are free at a restart.
        "listen.client_address, listen.http_address":
            f'{good}[listen]\nclient_address = "127.0.0.1:{http_port}"\n'
            f'http_address = "127.0.0.1:{client_port}"\n',
    }.items():
        said = reload(member, text)
        assert f'only a restart applies the changes of {keys}"' in said
        assert "certificates_read" in said
    assert not (member.folder / "new").exists()
    saved_on_windows = "\ufeff# A note.\r\n" + good.replace("\n", "\r\n")
    assert "configuration_" not in reload(member, saved_on_windows)
