"""The Python client in a program that forks, or that gets signals."""

import pathlib
import subprocess
import sys
import textwrap

import pytest

import holdfast
from cluster_testing import PATIENCE

pytestmark = pytest.mark.night("python")

HEAD = f"""
import multiprocessing, os, signal, sys, threading, time
import holdfast
PATIENCE = {PATIENCE}

def job(number):
    with holdfast.Client.open() as own:
        return own.append(b"child", timeout=PATIENCE)

def in_pool(method):
    with multiprocessing.get_context(method).Pool(2) as pool:
        return pool.map_async(job, range(4)).get(PATIENCE)

if __name__ == "__main__":
    client = holdfast.Client.open()
"""


@pytest.fixture
def environment(cluster):
    return {"PYTHONPATH": str(pathlib.Path(holdfast.__file__).parents[1]),
            "HOLDFAST_CONFIG": str(cluster.client_config)}


@pytest.fixture
def program(environment, tmp_path):
    """Runs code after HEAD in a process of its own, and returns what it has printed."""
    def run(code):
        file = tmp_path / "program.py"
        file.write_text(HEAD + textwrap.indent(textwrap.dedent(code), "    "))
        done = subprocess.run([sys.executable, "-B", file], text=True, capture_output=True,
                              timeout=3 * PATIENCE, env=environment)
        assert done.returncode == 0 and "Traceback" not in done.stderr, done.stderr
        return done.stdout
    return run


@pytest.fixture
def late_fork(cluster, environment):
    """gRPC's own handler for a fork can deadlock on a busy machine, so it is switched off.

    Some builds of grpcio hang in any fork beside a channel (issue 31885 of gRPC).
    """
    environment["GRPC_ENABLE_FORK_SUPPORT"] = "0"
    code = f"""if True:
        import grpc, os, signal
        signal.alarm({PATIENCE})
        channel = grpc.insecure_channel("{cluster.grpc_addresses()[0]}")
        channel.unary_unary("/holdfast.v1.Log/Status")(b"", wait_for_ready=True)
        os.fork() or os._exit(0)"""
    with subprocess.Popen([sys.executable, "-c", code], env=environment,
                          stderr=subprocess.PIPE) as probe:
        hangs = any(b"to idle before forking" in line for line in probe.stderr)
        probe.kill()
    if hangs:
        pytest.skip("this grpcio hangs in a fork, also without holdfast")


def test_a_fork_before_the_first_call_works(program):
    assert program("""
        in_pool("fork")
        if os.fork() == 0:
            client.append(b"child", timeout=PATIENCE)
            sys.exit(0)
        assert os.wait()[1] == 0
        client.append(b"parent", timeout=PATIENCE)
        print(len({each.key for each in client.read(batch_timeout=PATIENCE)}))
    """) == "6\n"


def test_a_fork_after_a_call_is_refused_even_if_the_client_is_closed(program, late_fork):
    assert program("""
        client.append(b"parent", timeout=PATIENCE)
        for _ in ("idle", "closed"):
            try:
                in_pool("fork")
            except holdfast.Error as error:
                print(error)
            client.close()
    """).count("fork before the first call") == 2


def test_a_fork_beside_a_tail_is_refused_and_spares_the_parent(program, late_fork):
    printed = program("""
        news, seen = client.tail(), []
        reader = threading.Thread(target=lambda: seen.extend(next(news) for _ in range(5)))
        reader.start()
        client.append(b"parent", timeout=PATIENCE)
        while not seen:
            time.sleep(0.01)
        try:
            in_pool("fork")
        except holdfast.Error as error:
            print(error)
        in_pool("spawn")
        reader.join()
        print(*(entry.data.decode() for entry in seen))
    """)
    assert "fork" in printed and '"spawn"' in printed
    assert printed.endswith("\nparent child child child child\n")


def test_a_child_cannot_use_or_end_what_it_has_inherited(program, late_fork):
    printed = program("""
        news = client.tail()
        client.append(b"before", timeout=PATIENCE)
        next(news)
        connection = client._machines.current().connection
        if os.fork() == 0:
            for use in (lambda: client.append(b"child"), lambda: next(news)):
                try:
                    use()
                except holdfast.Error as error:
                    print(error)
            client.close()
            sys.exit(0)
        assert os.wait()[1] == 0
        client.append(b"after", timeout=PATIENCE)
        print(next(news).data.decode(), connection.is_closed)
    """)
    assert printed.count("comes from a fork") == 2
    assert printed.endswith("\nafter False\n")


def test_a_signal_handler_may_close_the_client(program):
    """Each round sends the signal at a later line, of this package or of any other."""
    assert int(program("""
        signal.signal(signal.SIGTERM, lambda *_: client.close())

        def trace(frame, event, argument):
            global lines_left
            lines_left -= 1
            if lines_left == 0:
                signal.raise_signal(signal.SIGTERM)
            return trace

        for rounds in range(1, 10_000):
            client, lines_left = holdfast.Client.open(), 3 * rounds
            sys.settrace(trace)
            try:
                client.append(b"x", timeout=PATIENCE)
            except holdfast.Error as error:
                assert "is closed" in str(error), error
            sys.settrace(None)
            if lines_left > 0:
                break
            for connection in client._machines._connections:
                connection.thread.join()
        print(rounds)
    """)) > 50


def test_a_signal_handler_may_call_the_client(program):
    assert program("""
        positions = []

        def handle(*_):
            positions.append(client.append(b"handler", timeout=PATIENCE))
            signal.setitimer(signal.ITIMER_REAL, 0.0003 if len(positions) < 400 else 0)

        client.append(b"first", timeout=PATIENCE)
        signal.signal(signal.SIGALRM, handle)
        handle()
        while len(positions) < 500:
            positions.append(client.append(b"loop", timeout=PATIENCE))
        stored = [each.position for each in client.read(batch_timeout=PATIENCE)]
        print(sorted(positions) == stored[1:])
    """) == "True\n"
