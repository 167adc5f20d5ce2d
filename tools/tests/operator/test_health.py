"""The causes of failing writes in docs/operate/monitor.md, and a hand-over past a blocked port."""

import json
import re
import signal
import urllib.request

import pytest

from cluster_testing import (ALL, DONE, NO_ANSWER, PATIENCE, REFUSED, UNKNOWN, catch_up,
                             the_coordinator, votes, wait_until)
from links import Links
from ports import free_ports

WAIT = f"--deadline={PATIENCE}s"
PROBLEM = 13
MEMBER_PORT, CLIENT_PORT, HTTP_PORT = range(3)
# So that a busy machine causes no election.
STEADY = '\n[tunables]\nelection_timeout = "2s"\n'


def add_to(file, text):
    file.write_text(file.read_text() + text)


def begin(cluster):
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)


def lead(cluster, member):
    def leads():
        done = cluster.call("hand-over", "--to", member)
        return done.stdout.strip() == str(member)
    wait_until(leads, f"member {member} coordinates", cluster)


def await_verdict(cluster, code, words):
    """Both commands name the cause, and fail.  Returns the report of `status`."""
    reports = []

    def status_says_it():
        done = cluster.call("status", "--json")
        reports.append(json.loads(done.stdout))
        return done.returncode == code and words in reports[-1]["answer"]

    def doctor_says_it():
        done = cluster.call("doctor", "--json")
        return done.returncode == PROBLEM and any(
            each["level"] == "problem" and words in each["text"]
            for each in json.loads(done.stdout)["findings"])

    wait_until(status_says_it, f"status says: {words}", cluster)
    wait_until(doctor_says_it, f"doctor says: {words}", cluster)
    return reports[-1]


def page(cluster, member, path):
    """Empty for an answer that reports an error."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    url = f"http://127.0.0.1:{cluster.ports_of(member)[HTTP_PORT]}{path}"
    try:
        with opener.open(url, timeout=PATIENCE) as answer:
            return answer.read().decode()
    except OSError:
        return ""


def listen_elsewhere(cluster, key):
    """Moves that port of each member, and returns the new ports."""
    ports = dict(zip(ALL, free_ports(len(ALL))))
    for member, port in ports.items():
        add_to(cluster.config(member), f'\n[listen]\n{key} = "127.0.0.1:{port}"\n')
    return ports


@pytest.fixture
def proxies():
    """Forwards one kind of port of each member to `targets`.  The link to 2 is (0, 2)."""
    made = []

    def make(cluster, kind, targets):
        made.append(Links({(0, m): cluster.ports_of(m)[kind] for m in ALL}, targets))
        return made[-1]

    yield make
    for links in made:
        # Connections that are held would never end.
        links.mend([(0, member) for member in ALL])
        links.close()


@pytest.mark.parametrize("block, to", [(Links.cut, []), (Links.hold, ["--to", 3])],
                         ids=["refused", "dropped"])
def test_the_client_port_of_the_coordinator_is_blocked(new_cluster, proxies, block, to):
    cluster = new_cluster(tables=lambda _: STEADY)
    links = proxies(cluster, CLIENT_PORT, listen_elsewhere(cluster, "client_address"))
    begin(cluster)
    lead(cluster, 1)
    # From now on member 3 has a connection to the port, which may stay open.
    at = f"127.0.0.1:{cluster.ports_of(3)[CLIENT_PORT]}"
    assert cluster.call("append", "before", "--at", at, WAIT).returncode == DONE
    block(links, [(0, 1)])

    cause = "member 1 coordinates, but its client address does not answer"
    assert "holdfast hand-over" in await_verdict(cluster, NO_ANSWER, cause)["next_step"]
    wait_until(lambda: cause in page(cluster, 2, "/readyz?verbose"), "the page says it", cluster)
    for member in ALL:
        wait_until(lambda: page(cluster, member, "/readyz") == "ready\n", "it is ready", cluster)

    done = cluster.call("hand-over", *to, "--deadline=40s")
    assert done.returncode == DONE, done.stderr
    assert int(done.stdout) in (to[1:] or [2, 3])
    assert cluster.call("append", "after", "--key", "1:1", WAIT).returncode == DONE
    read = cluster.call("read", "--member", 2, WAIT).stdout
    assert [line.split("\t")[1] for line in read.splitlines()] == ["before", "after"]
    wait_until(lambda: cluster.call("status").returncode == DONE, "status is content", cluster)


def test_a_coordinator_that_the_successor_can_call_finishes_its_writes(new_cluster, proxies):
    """Member 3 has an address of member 1 that does not lead through the proxy."""
    cluster = new_cluster(tables=lambda _: STEADY)
    inner = listen_elsewhere(cluster, "client_address")
    links = proxies(cluster, CLIENT_PORT, inner)
    file = cluster.config(3)
    file.write_text(file.read_text().replace(f':{cluster.ports_of(1)[CLIENT_PORT]}"',
                                             f':{inner[1]}"'))
    begin(cluster)
    lead(cluster, 1)
    links.cut([(0, 1)])
    before = cluster.log(1).read_text().count("event=handed_over")
    assert cluster.call("hand-over", "--to", 3, WAIT).stdout == "3\n"
    wait_until(lambda: cluster.log(1).read_text().count("event=handed_over") > before,
               "member 1 hands over itself", cluster)


def test_the_judges_accept_a_take_over_under_appends(simulator):
    """New connections to member 1 fail, while the connections between the members stay open."""
    (simulator.folder / "blocked.plan").write_text("""holdfast-plan 1
option seed 1
option nodes 4
option quorum 3
option length 6s
scenario name clients
scenario store memory
scenario log.elector 1
scenario log.preferred 1
scenario service.on 1
scenario service.bound 24s
operation stream at=1900ms node=1 arg=50
operation block_name at=2000ms node=1 arg=60000
operation hand_over at=2500ms node=2 arg=1
operation stream at=4500ms node=2 arg=50
""")
    trace = simulator("replay", "blocked.plan", "--trace", "--no-frames").stdout
    events = re.findall(r"^ +\S+s +(\d) +(elected|handed_over) ", trace, re.M)
    assert events[:2] == [("1", "elected"), ("2", "elected")]


@pytest.mark.parametrize("end", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
def test_a_short_election_keeps_exit_code_0(cluster, end):
    cluster.processes[the_coordinator(cluster)].send_signal(end)
    done = cluster.call("status", "--json", "--deadline=300ms")
    report = json.loads(done.stdout)
    assert "coordinates, but" not in report["answer"]
    # On a machine that is too busy for an answer or an election, exit code 7 is right.
    answers = [row for row in report["members"] if row["reachable"] and not row["out_of_touch"]]
    assert done.returncode == DONE or len(answers) < 2, report


def test_connected_members_elect_no_coordinator(new_cluster, proxies):
    cluster = new_cluster(tables=lambda _: '\n[tunables]\nelection_timeout = "400ms"\n')
    links = proxies(cluster, MEMBER_PORT, listen_elsewhere(cluster, "address"))
    begin(cluster)
    wait_until(lambda: [row["connected"] for row in cluster.statuses().values()] == [2, 2, 2],
               "all are connected", cluster)
    links.hold([(0, member) for member in ALL])
    report = await_verdict(cluster, NO_ANSWER, "elect no coordinator")
    assert "too slow" in report["next_step"]


def test_no_quorum_confirms_the_coordinators_writes(new_cluster, proxies):
    cluster = new_cluster(
        tables=lambda _: '\n[tunables]\nelection_timeout = "20s"\nwrite_deadline = "1h"\n')
    links = proxies(cluster, MEMBER_PORT, listen_elsewhere(cluster, "address"))
    begin(cluster)
    leader = the_coordinator(cluster)
    assert cluster.call("append", "confirmed", WAIT).returncode == DONE
    catch_up(cluster)
    links.hold([(0, member) for member in ALL])
    wait_until(lambda: cluster.call("append", "--deadline=1s", "unconfirmed").returncode == UNKNOWN,
               "an append is in flight", cluster)
    await_verdict(cluster, NO_ANSWER,
                  f"member {leader} coordinates, but no quorum confirms its writes")


def test_the_addresses_lead_to_two_clusters(new_cluster, proxies):
    """A copy of the cluster runs elsewhere, and the client address of member 2 leads there."""
    cluster, copy = (new_cluster(more=f"preference = [{first}]\n") for first in (1, 2))
    own_id = copy.id()
    for file in (*map(copy.config, ALL), copy.client_config):
        file.write_text(file.read_text().replace(str(own_id), str(cluster.id())))
    for member in ALL:
        copy.data(member).rename(copy.folder / f"unused{member}")
        assert copy.call("init", config=copy.config(member)).returncode == DONE
    targets = listen_elsewhere(cluster, "client_address")
    targets[2] = copy.ports_of(2)[CLIENT_PORT]
    proxies(cluster, CLIENT_PORT, targets)
    cluster.start_all()
    copy.start_all()
    await_verdict(cluster, REFUSED, "members 1 and 2 lead to two clusters with the same id")
