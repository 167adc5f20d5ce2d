#!/usr/bin/env python3
"""From bare machines to three members with mutual TLS and roles, beside etcd.

first_cluster.py PACKAGE [--base FOLDER]

Four machines (tools/tests/operator/machines.py) have the least of Debian 12, with systemd, openssl
and ssh, and root can log in from `admin` to the others. Packages are downloaded beforehand.
holdfast gets the commands of "A cluster on three machines" in docs/operate/deploy.md, and those
that one of them prints. etcd gets those of its guides to clustering, security and authentication,
with openssl for certificates. The time runs from the first command until the client `shop` has
written. Then `audit` must be able to read, but not to write, and `shop` must not administer.

Takes root and debootstrap. FOLDER keeps the bare system for the next run.

exit codes: 0 measured; 1 a command failed; 2 bad usage, or something is missing
"""

import argparse
import dataclasses
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tools/tests"), str(ROOT / "tools/tests/operator")]

import machines  # noqa: E402

MEMBERS = ("db1", "db2", "db3")
HOSTS = (*MEMBERS, "admin")


@dataclasses.dataclass
class Operator:
    """Types commands, and keeps count."""

    hosts: dict[str, machines.Machine]
    typed: list[str] = dataclasses.field(default_factory=list)
    pasted: list[str] = dataclasses.field(default_factory=list)
    # Each command has a shell of its own.
    exports: dict[str, str] = dataclasses.field(default_factory=dict)
    seconds: float = 0
    installing: float = 0

    def enter(self, host: str, line: str, pasted: bool = False) -> str:
        began = time.monotonic()
        printed = self.hosts[host].must(self.exports.get(host, "") + line)
        if line.startswith("export "):
            self.exports[host] = self.exports.get(host, "") + line + "\n"
        took = time.monotonic() - began
        self.seconds += took
        self.installing += took if "apt install" in line else 0
        (self.pasted if pasted else self.typed).append(line)
        print(f"{took:6.1f} s  {host}# {line}", flush=True)
        return printed

    def is_refused(self, line: str, why: str) -> None:
        code, printed = self.hosts["admin"].run(self.exports["admin"] + line)
        if code == 0 or why not in printed:
            sys.exit(f"FAILED: {line} should be refused ({why}): exit {code}\n{printed}")
        print(f"   refused  admin# {line}\n            {printed.strip().splitlines()[-1]}")

    def reads_entry(self, line: str) -> None:
        if "hello" not in self.hosts["admin"].must(self.exports["admin"] + line):
            sys.exit(f"FAILED: {line} does not show the entry")


def holdfast(operator: Operator) -> None:
    def paste(printed: str) -> None:
        for step in re.findall(r"^  (\S.*(?:\n    .*)*)", printed, re.M):
            operator.enter("admin", step, pasted=True)

    manual = (ROOT / "docs/operate/deploy.md").read_text()
    section = manual.split("## A cluster on three machines\n")[1].split("\n## ")[0]
    for prompt, line in re.findall(r"^(\w+)# ((?:.*\\\n)*.*)", section, re.M):
        for host in HOSTS if prompt == "all" else [prompt]:
            printed = operator.enter(host, line)
        if " new-cluster " in line:
            paste(printed)
    for client in ("shop:append", "audit:read"):
        paste(operator.enter("admin", f"holdfast new-client orders {client}"))
    shop, audit = (
        f"--config orders/client-{name}/orders-client.toml" for name in ("shop", "audit")
    )
    operator.reads_entry(f"holdfast read {audit}")
    operator.is_refused(f"holdfast append {audit} x", "append")
    operator.is_refused(f"holdfast hand-over {shop}", "administer")


def etcd_settings(name: str) -> str:
    """Without what Debian's unit or etcd's defaults have."""
    address = machines.address_of(HOSTS.index(name))
    settings = {
        "LISTEN_PEER_URLS": f"https://{address}:2380",
        "LISTEN_CLIENT_URLS": f"https://{address}:2379",
        "INITIAL_ADVERTISE_PEER_URLS": f"https://{name}:2380",
        "ADVERTISE_CLIENT_URLS": f"https://{name}:2379",
        "INITIAL_CLUSTER": ",".join(f"{each}=https://{each}:2380" for each in MEMBERS),
        # The package has started a cluster of one in the default directory.
        "DATA_DIR": "/var/lib/etcd/orders",
    }
    for port, authority in (("", "clients"), ("PEER_", "members")):
        settings[f"{port}CERT_FILE"] = f"/etc/{name}.pem"
        settings[f"{port}KEY_FILE"] = f"/etc/{name}.key"
        settings[f"{port}TRUSTED_CA_FILE"] = f"/etc/{authority}.pem"
        settings[f"{port}CLIENT_CERT_AUTH"] = "true"
    return "".join(f"ETCD_{key}={value}\n" for key, value in settings.items())


def etcd(operator: Operator) -> None:
    def admin(line: str) -> None:
        operator.enter("admin", line)

    def certify(name: str, authority: str = "", more: str = "") -> None:
        if authority:
            more += f" -CA {authority}.pem -CAkey {authority}.key -addext basicConstraints=CA:FALSE"
        admin(
            "openssl req -x509 -noenc -days 825 -newkey ec -pkeyopt ec_paramgen_curve:P-256"
            f" -subj /CN={name} -out {name}.pem -keyout {name}.key{more}"
        )

    def etcdctl(user: str) -> str:
        return f"ETCDCTL_CERT={user}.pem ETCDCTL_KEY={user}.key etcdctl"

    for name in MEMBERS:
        operator.enter(name, "apt install --yes etcd-server")
    admin("apt install --yes etcd-client")
    # Two authorities, as holdfast has, so that no client can pass for a member.
    certify("members")
    certify("clients")
    for name in ("root", "shop", "audit"):
        certify(name, "clients")
    for name in MEMBERS:
        certify(name, "members", f" -addext subjectAltName=DNS:{name}")
        admin(f"scp -p {name}.pem {name}.key members.pem clients.pem root@{name}:/etc/")
        admin(
            f"ssh root@{name} 'chown etcd /etc/{name}.key && cat > /etc/default/etcd &&"
            f" systemctl restart --no-block etcd' <<END\n{etcd_settings(name)}END"
        )
    admin(
        "export ETCDCTL_ENDPOINTS=db1:2379 ETCDCTL_CACERT=members.pem"
        " ETCDCTL_CERT=root.pem ETCDCTL_KEY=root.key"
    )
    admin("until etcdctl endpoint health; do sleep 0.1; done")
    # The user root gets its role when authentication is enabled.
    for name in ("root", "shop", "audit"):
        admin(f"etcdctl user add {name} --no-password")
    for name, permission in (("shop", "readwrite"), ("audit", "read")):
        admin(f"etcdctl role add {name}")
        admin(f"etcdctl role grant-permission {name} --prefix {permission} /")
        admin(f"etcdctl user grant-role {name} {name}")
    admin("etcdctl auth enable")
    admin(f"{etcdctl('shop')} put /entry hello")
    operator.reads_entry(f"{etcdctl('audit')} get /entry")
    operator.is_refused(f"{etcdctl('audit')} put /entry x", "permission denied")
    operator.is_refused(f"{etcdctl('shop')} user add x --no-password", "permission denied")


def prepare(base: pathlib.Path, package: pathlib.Path) -> None:
    """What a machine has when it is delivered, and the packages in its cache."""
    machines.bare_debian(base)
    shutil.copy(package, base / "srv/holdfast_0.deb")
    for lent in ("etc/hosts", "etc/resolv.conf"):
        shutil.copy(f"/{lent}", base / lent)
    script = """
        export DEBIAN_FRONTEND=noninteractive
        printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
        echo 'APT::Install-Recommends "false";' > /etc/apt/apt.conf.d/no-recommends
        apt-get update
        apt-get install --yes systemd openssl openssh-server
        apt-get install --yes --download-only etcd-server etcd-client /srv/holdfast_0.deb
        test -e ~/.ssh/id_ed25519 || ssh-keygen -t ed25519 -N '' -f ~/.ssh/id_ed25519
        cp ~/.ssh/id_ed25519.pub ~/.ssh/authorized_keys
        echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" > ~/.ssh/known_hosts
    """
    inside = (
        'mount --rbind /dev "$0/dev" && mount -t proc proc "$0/proc" && chroot "$0" sh -ec "$1"'
    )
    done = subprocess.run(
        ["unshare", "--mount", "sh", "-c", inside, base, script], capture_output=True, text=True
    )
    if done.returncode != 0:
        sys.exit(f"{base} cannot be prepared:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")


def measure(system: Callable[[Operator], None], base: pathlib.Path) -> str:
    print(f"--- {system.__name__}")
    with machines.network(HOSTS, base) as hosts:
        for name in MEMBERS:
            hosts[name].must("systemctl start ssh")
        operator = Operator(hosts)
        system(operator)
    characters = sum(len(" ".join(line.split())) for line in operator.typed)
    cells = (len(operator.typed), characters, len(operator.pasted))
    times = f"{operator.installing:.1f} | {operator.seconds - operator.installing:.1f}"
    return f"| {system.__name__} | {' | '.join(map(str, cells))} | {times} |"


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("package", type=pathlib.Path, help="holdfast's Debian package")
    parser.add_argument("--base", type=pathlib.Path, help="the bare system; made if it is missing")
    parser.add_argument("--prepared", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.prepared:
        machines.go_apart("--mount", "--net")
        rows = [measure(system, arguments.base.resolve()) for system in (holdfast, etcd)]
        print("\n| | commands typed | characters | commands pasted | s installing | s the rest |")
        print("|---|---:|---:|---:|---:|---:|", *rows, sep="\n")
        return
    if not arguments.package.is_file():
        parser.error(f"{arguments.package} is not a file; cpack makes the package")
    if why := machines.why_not() or ("" if shutil.which("debootstrap") else "no debootstrap"):
        parser.error(f"the machines cannot be made: {why}")
    # Preparing takes this machine's network, which the machines do not have.
    with tempfile.TemporaryDirectory(prefix="holdfast-first-") as folder:
        base = arguments.base or pathlib.Path(folder, "base")
        prepare(base, arguments.package)
        again = [sys.executable, __file__, arguments.package, "--base", base, "--prepared"]
        sys.exit(subprocess.run(again).returncode)


if __name__ == "__main__":
    main()
