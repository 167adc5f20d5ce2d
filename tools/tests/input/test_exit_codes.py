"""Command lines that are wrong, or that the cluster refuses, end with the documented exit code."""

import shlex
import subprocess

from cluster_testing import DAMAGED, DONE, FOREIGN, PATIENCE, REFUSED, USAGE, wait_until

CLIENT = f"--config client.toml --deadline {PATIENCE}s"
CASES = [
    (f"append x --after 0 {CLIENT}", USAGE),
    (f"append x --key 7 {CLIENT}", USAGE),
    (f"append --file none {CLIENT}", USAGE),
    (f"submit --file none {CLIENT}", USAGE),
    (f"read --member 9 {CLIENT}", USAGE),
    (f"read --since never {CLIENT}", USAGE),
    (f"read --since 1h --from 0 {CLIENT}", USAGE),
    (f"read --to 1000 {CLIENT}", REFUSED),
    (f"truncate --to 1000 {CLIENT}", REFUSED),
    (f"hand-over --to 9 {CLIENT}", USAGE),
    (f"member add {CLIENT}", USAGE),
    (f"member remove 9 {CLIENT}", REFUSED),
    (f"retention set {CLIENT}", USAGE),
    (f"retention set --age never {CLIENT}", USAGE),
    (f"retention hold billing {CLIENT}", USAGE),
    (f"roles add none audit {CLIENT}", USAGE),
    (f"revoke none {CLIENT}", USAGE),
    (f"service snapshot {CLIENT}", REFUSED),
    (f"upgrade {CLIENT}", USAGE),
    (f"backup --output copy {CLIENT}", DONE),
    (f"backup --output copy {CLIENT}", USAGE),
    ("backup --input none --output other --to 1", DAMAGED),
    ("check-backup none", DAMAGED),
    ("rescue merge client.toml --output other", DAMAGED),
    ("rescue read none --output other", FOREIGN),
    ("dump none", FOREIGN),
    ("apply none", USAGE),
    ("install none --dry-run", USAGE),
    ("restore none", USAGE),
    ("new-member none 127.0.0.1", USAGE),
]


def test_refusals(cluster):
    wait_until(lambda: cluster.call("upgrade", "--finish").returncode == DONE,
               "the log has today's format", cluster)
    assert cluster.call("append", "one").returncode == DONE
    found = [(line, subprocess.run([cluster.programs / "holdfast", *shlex.split(line)],
                                   cwd=cluster.folder, stdin=subprocess.DEVNULL).returncode)
             for line, _ in CASES]
    assert found == CASES
