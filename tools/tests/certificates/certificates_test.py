#!/usr/bin/env python3
"""Roles and certificates of running members: certificates_test.py BIN CASE [PROGRAM]"""

import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

from cluster import free_ports
from cluster_testing import (
    ALL,
    DONE,
    PATIENCE,
    REFUSED,
    USAGE,
    check,
    coordinators,
    the_coordinator,
    wait_until,
)
from grpc import StatusCode
from secured import Secured
from signed import DAY

ROLES = '\n[roles]\nappend = ["shop"]\n'
MEMBERS_PORT, CLIENTS_PORT, GRPC_PORT = 0, 1, 3
STORAGE, SKIPPED = 10, 77


def two_authorities(cluster, roles="", more=""):
    members, clients = cluster.signer.authority("members"), cluster.signer.authority("clients")
    cluster.write(members, clients, roles, more)
    return members, clients


def three_tiers(cluster):
    """The members' authority is the root, and the clients' authority is two levels below it."""
    root = cluster.signer.authority("root")
    policy = cluster.signer.authority("policy", root)
    clients = cluster.signer.authority("clients", policy)
    cluster.write(root, clients, ROLES)
    return root, policy, clients


def replace(file, old, new):
    text = file.read_text()
    check(old in text, f"{file} has {old}")
    file.write_text(text.replace(old, new))


def check_lacks_role(cluster, config, *command):
    done = cluster.ask(config, *command)
    is_refused = done.returncode == REFUSED and "lacks the role" in done.stderr
    check(is_refused, f"{config.name} may not {command}", cluster, done)


def start_listener(cluster):
    ports = free_ports(4)
    own = "".join(
        f'{kind}address = "127.0.0.1:{port}"\n'
        for kind, port in zip(("", "client_", "http_", "grpc_"), ports)
    )
    text = cluster.config(1).read_text()
    old = 'id = 1\ndata_directory = "data1"\n'
    cluster.config(4).write_text(text.replace(old, f'data_directory = "data4"\n{own}'))
    cluster.start(4)
    read = (cluster.client_config, "read", "--at", f"127.0.0.1:{ports[CLIENTS_PORT]}")
    wait_until(lambda: cluster.ask(*read).returncode == DONE, "it has the log's roles", cluster)
    return ports


def chains(cluster):
    """Whatever else vouches for a client, and whatever it sends, it stays a client."""
    signer = cluster.signer
    root, policy, clients = three_tiers(cluster)
    leader = cluster.run()
    follower, listener = cluster.ports_of(leader % 3 + 1), start_listener(cluster)
    shop, crossed = signer.leaf("shop", clients), signer.again(clients, root)
    team = signer.authority("team", clients)
    # Only `crossed` fits as its issuer, so no chain leads to the configured certificate.
    pinned = signer.leaf("shop", crossed, more="authorityKeyIdentifier = keyid,issuer:always")
    sent = {
        "tiers": (shop, clients, policy),
        "crossed": (shop, crossed),
        "extra": (shop, signer.leaf("member1", root), root, crossed, policy, clients),
        "tie": (signer.leaf("shop", team), signer.again(team, root), team),
        "pinned": (pinned, crossed),
        "two_names": (signer.leaf("shop/CN=admin", clients),),
    }
    for name, chain in sent.items():
        config = cluster.client(name, *chain)
        at_follower = ("--at", f"127.0.0.1:{follower[CLIENTS_PORT]}")
        check_lacks_role(cluster, config, "truncate", "--to", 1)
        check_lacks_role(cluster, config, "truncate", "--to", 1, *at_follower)
        check_lacks_role(cluster, config, "read", "--at", f"127.0.0.1:{listener[CLIENTS_PORT]}")
        done = cluster.ask(config, "append", *at_follower, name)
        check(done.returncode == DONE, f"{name} keeps its role", cluster, done)
        for ports in (follower, listener):
            check(not cluster.admits(ports[MEMBERS_PORT], name), f"{name} is no member", cluster)
    check(cluster.admits(follower[MEMBERS_PORT], "member1"), "a member is one", cluster)
    cluster.logged(4, "it is a client's and not a member's")
    # An authority that is no root works at the gRPC port too.
    for name in ("tiers", "crossed", "two_names"):
        codes = [cluster.by_grpc(follower[GRPC_PORT], name, m) for m in ("Append", "Truncate")]
        check(codes == [StatusCode.OK, StatusCode.PERMISSION_DENIED], f"{name}: {codes}", cluster)
    code = cluster.by_grpc(follower[GRPC_PORT], "member1", "Status")
    check(code == StatusCode.UNAVAILABLE, f"gRPC is for clients only: {code}", cluster)
    cluster.give(1, signer.leaf("member1", clients), clients, policy)
    done = cluster.check(1)
    check(done.returncode == USAGE and "count as a client" in done.stderr, "a client", result=done)


def in_both_files(cluster):
    """An authority in both files is the clients'.  So it must not be the member's own."""
    members, clients = two_authorities(cluster, ROLES)
    other = cluster.signer.authority("other")
    cluster.trust(1, [members], [clients, members])
    done = cluster.check(1)
    check(done.returncode == USAGE and "count as a client" in done.stderr, "refused", result=done)
    for member in ALL:
        cluster.trust(member, [members, clients], [clients, other])
    shop = cluster.client("shop", cluster.signer.leaf("shop", clients))
    follower = cluster.run() % 3 + 1
    ports = cluster.ports_of(follower)
    done = cluster.ask(shop, "append", "--at", f"127.0.0.1:{ports[CLIENTS_PORT]}", "x")
    check(done.returncode == DONE, "members pass writes on", cluster, done)
    done = cluster.ask(cluster.config(1), "truncate", "--to", 1)
    check(done.returncode == DONE, "a member may do everything", cluster, done)
    cluster.give(follower, cluster.signer.leaf("member", clients))
    cluster.reload(follower, "certificates_refused.*count as a client")
    check_lacks_role(cluster, shop, "truncate", "--to", 1)
    check(not cluster.admits(ports[MEMBERS_PORT], "shop"), "a client is no member", cluster)


def hosted(cluster):
    """A member inside a program keeps clients out of the members' port as well."""
    _, policy, clients = three_tiers(cluster)
    cluster.client("shop", cluster.signer.leaf("shop", clients), clients, policy)
    cluster.initialise()
    with open(cluster.log(1), "w") as log:
        line = [sys.argv[3], cluster.config(1), "1"]
        cluster.processes[1] = subprocess.Popen(line, stdout=log, stderr=log)
    cluster.logged(1, "(?s)event=certificates_in_use.*event=restored")
    port = cluster.ports_of(1)[MEMBERS_PORT]
    check(cluster.admits(port, "member2") and not cluster.admits(port, "shop"), "members only")


def reload(cluster):
    """SIGHUP takes only certificates that pass the checks, and changes no role."""
    members, clients = two_authorities(cluster, ROLES)
    shop = cluster.client("shop", cluster.signer.leaf("shop", clients))
    cluster.run()
    port = cluster.ports_of(1)[CLIENTS_PORT]
    truncate = ("truncate", "--to", 1, "--at", f"127.0.0.1:{port}")
    good = cluster.config(1).read_text()
    renewed = cluster.signer.leaf("member1", members)
    cluster.give(1, renewed)

    cluster.trust(1, [members, clients], [clients])
    cluster.reload(1, "certificates_refused.*vouches for all clients")
    cluster.trust(1, [members], [clients])
    cluster.config(1).write_text(good + "truncate = 7\n")
    cluster.reload(1, "(?s)configuration_refused.*certificates_refused")
    check(not cluster.shows(port, renewed), "the old certificate stays", cluster)

    cluster.config(1).write_text(good + 'truncate = ["shop"]\n')
    cluster.reload(1, "(?s)configuration_refused.*holdfast roles add.*certificates_read")
    check(cluster.shows(port, renewed), "the new certificate is in use", cluster)
    check_lacks_role(cluster, shop, *truncate)


def standing(cluster):
    """A connection that was a member's ends when its authority becomes the clients'."""
    members, other = two_authorities(cluster, ROLES)
    clients = cluster.signer.authority("new clients")
    for member in ALL:
        cluster.trust(member, [members, clients], [other])
    config = cluster.client("audit", cluster.signer.leaf("audit", clients))
    cluster.run()
    line = [cluster.programs / "holdfast", "append", "--config", config, "--deadline", "60s"]
    pipes = {name: subprocess.PIPE for name in ("stdin", "stdout", "stderr")}
    with subprocess.Popen(line, text=True, **pipes) as writer:
        print("before", file=writer.stdin, flush=True)
        check(writer.stdout.readline(), "as a member it appends", cluster)
        for member in ALL:
            cluster.trust(member, [members], [clients])
            cluster.reload(member, "certificates_read")
        writer.communicate("after\n", timeout=2 * PATIENCE)
    read = cluster.ask(cluster.client_config, "read").stdout
    check(writer.returncode != DONE and "before" in read and "after" not in read, read, cluster)


def grpc_files(cluster):
    """The gRPC port follows the files without SIGHUP, but only those that pass the checks."""
    members, clients = two_authorities(cluster, ROLES)
    signer = cluster.signer
    cluster.client("shop", signer.leaf("shop", clients))
    first = signer.leaf("member1", members)
    cluster.give(1, first)
    cluster.run()
    ports = cluster.ports_of(1)
    for wrong, says in (
        (signer.leaf("member1", signer.authority("strangers")), "did not sign"),
        (signer.leaf("member1", clients), "count as a client"),
        (signer.leaf("member1", members, -DAY), "expired on"),
        (signer.future_leaf("member1", members), "valid only from"),
    ):
        since = len(cluster.log(1).read_text())
        cluster.give(1, wrong)
        cluster.logged(1, f"certificates_refused.*{says}", since)
        cluster.reload(1, f"certificates_refused.*{says}")
        check(cluster.shows(ports[GRPC_PORT], first), f"gRPC keeps the old one: {says}", cluster)
    check(cluster.by_grpc(ports[GRPC_PORT], "shop", "Append") == StatusCode.OK, "it works", cluster)

    def sees_all():
        rows = json.loads(cluster.page(1, "/cluster.json"))["members"]
        return all(row["reachable"] for row in rows)

    wait_until(sees_all, "the member asks the others with its old certificate", cluster)
    renewed = signer.leaf("member1", members)
    cluster.give(1, renewed)
    wait_until(lambda: cluster.shows(ports[GRPC_PORT], renewed), "gRPC has the new one", cluster)
    check(cluster.shows(ports[CLIENTS_PORT], first), "other ports wait for SIGHUP", cluster)


def dates(cluster):
    """The first date of chain and authorities counts, and its file is named."""
    members, clients = two_authorities(cluster)
    signer = cluster.signer
    middle = signer.authority("middle", members)
    leaf = signer.leaf("member1", middle)

    def arrange(lasts, ending):
        short = {"pem": middle, "members.pem": members, "clients.pem": clients}
        short[ending] = signer.again(short[ending], members if ending == "pem" else None, lasts)
        cluster.give(1, leaf, short["pem"])
        cluster.trust(1, [short["members.pem"]], [short["clients.pem"]])
        return short[ending], cluster.file(1, ending)

    for ending in ("pem", "members.pem", "clients.pem"):
        first, file = arrange(-DAY, ending)
        done, says = cluster.check(1), f"{file}: expired on {first.date}"
        check(done.returncode == USAGE and says in done.stderr, says, result=done)
        first, file = arrange(3 * DAY, ending)
        done, says = cluster.check(1), f"valid until {first.date} ({file})"
        check(done.returncode == DONE and says in done.stdout, says, result=done)
        check(f"warning: {file}: expires on" in done.stderr, "a warning", result=done)

    cluster.run()
    cluster.logged(1, f"(?s)valid_until={first.date} file={file}.*event=certificate_expires")
    first, file = arrange(2 * DAY, "members.pem")
    cluster.reload(1, f"certificates_read tls=on valid_until={first.date} file={file}")
    check(cluster.statuses(f"{PATIENCE}s")[1]["certificate_expires"] == first.ends, "status has it")
    metrics = cluster.page(1, "/metrics")
    for series in ("expiry_seconds{[^}]*}", f'file_expiry_seconds{{[^}}]*file="{file}"[^}}]*}}'):
        found = re.search(f"^holdfast_certificate_{series} (.*)", metrics, re.M)
        check(found and float(found[1]) == first.ends, f"the metric {series}: {found}")
    done = cluster.call("doctor", "--json", config=cluster.config(1))
    check(f"{file}: expires on {first.date}" in done.stdout, "doctor names it", result=done)

    # An expired certificate beside its successor, or beside the authority in use, stops nothing.
    retired = signer.authority("retired", lasts=-DAY)
    cluster.trust(1, [signer.again(members, lasts=-DAY), members], [retired, clients])
    done = cluster.check(1)
    check(done.returncode == DONE and f"until {leaf.date}" in done.stdout, "valid", result=done)
    check(re.fullmatch('.*expired on .*"retired".*\n', done.stderr), "one warning", result=done)


def hand_over(cluster):
    """The preferred member gives way before its certificate expires, and until it is renewed."""
    preference = "preference = [1, 2, 3]\n"
    members, _ = two_authorities(cluster, '[tunables]\nelection_timeout = "500ms"\n', preference)
    cluster.run()
    wait_until(lambda: coordinators(cluster) == [1], "the preferred member coordinates", cluster)
    since = len(cluster.log(1).read_text())
    short = cluster.signer.leaf("member1", members, 15)
    cluster.give(1, short)
    cluster.reload(1, "certificates_read")
    cluster.logged(1, "avoids_coordinating.*member1.pem: expires on", since)
    wait_until(lambda: coordinators(cluster) in ([2], [3]), "another one coordinates", cluster)
    wait_until(lambda: time.time() > short.ends + 1, "the certificate expires", cluster)
    done = cluster.ask(cluster.client_config, "append", "x")
    check(done.returncode == DONE, "appends go on", cluster, done)
    cluster.give(1, cluster.signer.leaf("member1", members))
    cluster.reload(1, "certificates_read")
    wait_until(lambda: coordinators(cluster) == [1], "it coordinates again", cluster)


def all_expire(cluster):
    """Members that are all about to expire do not pass the office around."""
    members, clients = two_authorities(cluster)
    cluster.run()
    short = cluster.signer.again(members, lasts=59)
    for member in ALL:
        cluster.trust(member, [short], [clients])
        cluster.reload(member, "avoids_coordinating")

    def hand_overs():
        return sum(cluster.log(member).read_text().count("event=handed_over") for member in ALL)

    the_coordinator(cluster)
    before = hand_overs()
    time.sleep(5)
    # One may have been under way.
    check(hand_overs() <= before + 1, "the hand-overs end", cluster)
    done = cluster.ask(cluster.client_config, "append", "x")
    check(done.returncode == DONE, "appends go on", cluster, done)


def files(cluster):
    """Warnings for a valid configuration, and limits of files."""
    names = ["audit, shop", "CN=audit", "audit-*", "audit "]
    two_authorities(cluster, f'[roles]\nread = {json.dumps([*names, "*", "Jo Doe", "a.b"])}\n')
    done = cluster.check(1)
    found = re.findall('roles.read: "(.*)" matches', done.stderr)
    check(done.returncode == USAGE and found == names, "odd names are refused", result=done)
    for member in ALL:
        replace(cluster.config(member), json.dumps(names)[1:-1] + ", ", "")
    replace(cluster.config(1), 'name = "cluster"', r'name = "a\u001b[2J\nb"')
    done = cluster.check(1)
    says = r"cluster a\x1b[2J\nb;"
    check(done.returncode == DONE and says in done.stdout, says, result=done)
    check("cluster.name: has control" in done.stderr, "the name draws a warning", result=done)
    cluster.initialise()
    cluster.start(1)
    said = cluster.logged(1, "event=ready")
    check(said.count("configuration_warning") == 1, "the start warns", cluster)
    cluster.stop(1)

    limited = {cluster.file(1, end): USAGE for end in ("pem", "key", "members.pem", "clients.pem")}
    for file, code in {**limited, cluster.data(1) / "identity": STORAGE}.items():
        good = file.read_bytes()
        os.truncate(file, 2 << 30)
        done = cluster.check(1)
        says = re.search(f"{file}: cannot be read.*larger than the limit", done.stderr)
        check(done.returncode == code and says, f"{file} has a limit", result=done)
        file.write_bytes(good)
    for file in limited:
        file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n"))
    done = cluster.check(1)
    check(done.returncode == DONE, "a BOM and CRLF do no harm", result=done)


def process_one(cluster):
    """In a container the member is process 1, for which the kernel has no default for signals."""
    apart = ["unshare", "--user", "--map-root-user", "--pid", "--fork", "--kill-child"]
    if subprocess.run([*apart, "true"]).returncode != 0:
        sys.exit(SKIPPED)
    cluster.configure(free_ports(9))
    cluster.initialise()
    with open(cluster.log(1), "w") as log:
        line = [*apart, cluster.programs / "holdfastd", "--config", cluster.config(1)]
        outer = cluster.processes[1] = subprocess.Popen(line, stderr=log)
    cluster.logged(1, "event=ready")
    child = pathlib.Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text()
    os.kill(int(child), signal.SIGABRT)
    check(outer.wait(PATIENCE) == 128 + signal.SIGABRT, "it ends", cluster)
    cluster.start(1)
    cluster.logged(1, "former_life_crashed signal=ABRT")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: told to stop"))
    of_roles = (chains, in_both_files, hosted, reload, standing, grpc_files)
    others = (dates, hand_over, all_expire, files, process_one)
    case = {case.__name__: case for case in (*of_roles, *others)}[sys.argv[2]]
    with tempfile.TemporaryDirectory() as scratch:
        cluster = Secured(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(scratch))
        try:
            case(cluster)
        finally:
            cluster.kill_all()
    print("passed")


if __name__ == "__main__":
    main()
