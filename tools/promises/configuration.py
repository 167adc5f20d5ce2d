"""What a member's configuration may say: each key with values that `holdfastd --check` takes."""

import concurrent.futures
import os
import pathlib
import re
import subprocess
import tempfile

import beside  # noqa: F401  finds cluster_testing
from lists import Offer

from cluster_testing import Authority

NOTE = """Keys, each with values that a member starts with if the file is plain besides.
Defaults are in cpp/configuration.txt, because only a program that links the library sees them."""

# Every value is tried with every key: what a key takes says what type it has.
_NUMBERS = ("1", "2", "3", "4", "64", "255", "256", "4096", "65536", str(1 << 20),
            str((1 << 63) - 1))
_TIMES = ('"1us"', '"20ms"', '"250ms"', '"2s"', '"5m"', '"1h"')
_SIZES = ('"0B"', '"512B"', '"64KiB"', '"4MiB"', '"64MiB"', '"1GiB"')
_WORDS = ("true", "false", '"stop"', '"repair"', '"pass"', '"refuse"',
          '"manual"', '"auto"', '"text"', '"json"', '"info"', '"warning"', '"error"',
          '"allow"', '"prefer"', '"require"')
_LISTS = ("[]", "[2]", "[3, 1, 2]", '["*"]', '["ops", "billing"]')
_ADDRESSES = ('"127.0.0.1:1"', '"[::1]:65535"', '"host.example:7001"')
# Values that only one key is tried with: those of a form of their own, and other spellings.
_FURTHER = {
    "cluster.seeds": ('[{ address = "a.example:7001", client_address = "a.example:7101" }]',),
    "member.address": ('"${HOSTNAME}:7001"',),
    "member.http_origins": ('["https://ops.example.net"]',),
    "member.upstreams": ('["127.0.0.1:7002", "host.example:7001"]',),
    "store.reserve": ('"1.5GiB"', '"1.5 GiB"', '"10GB"', '"500kB"'),
    "tunables.scrub_interval": ('"0s"', '"1.5h"', '"1h30m"', '"6 minutes"', '"5d"', '"0.5w"'),
}
_POOLS = (_NUMBERS, _TIMES, _SIZES, _WORDS, _LISTS, _ADDRESSES)

_TEXT = '"any text"'
# Stands for the path of one.
_PEM = '"a PEM file"'
# Of all times and sizes alike, so that one of each shows how they are written.
_WITH_ALL_UNITS = ("backoff", "reserve")

Tables = dict[str, dict[str, str]]


def _plain(folder: pathlib.Path) -> Tables:
    """By table: the least that a member wants, and certificates.  Other members are constant."""
    authority = Authority(folder / "certificates", "authority")
    certificate, key = authority.issue("member")
    return {"cluster": {"id": "7", "name": '"c"'},
            "member": {"id": "1", "data_directory": '"data"'},
            "tls": {"certificate": f'"{certificate}"', "key": f'"{key}"',
                    "authority": f'"{authority.certificate}"'},
            "log": {}, "store": {}, "tunables": {}, "listen": {}, "roles": {}, "service": {},
            "[members]": {"id": "1", "address": '"127.0.0.1:7001"',
                          "client_address": '"127.0.0.1:7101"'}}


def _text(tables: Tables) -> str:
    lines = []
    for name, keys in tables.items():
        lines += [f"[{name}]", *(f"{key} = {value}" for key, value in keys.items())]
    for member in (2, 3):
        lines += ["[[members]]", f"id = {member}", f'address = "127.0.0.1:700{member}"',
                  f'client_address = "127.0.0.1:710{member}"']
    return "\n".join(lines) + "\n"


class _Checker:
    """Asks holdfastd about files."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self.program, self.folder, self.plain = programs / "holdfastd", folder, _plain(folder)
        self.clients = f'"{Authority(folder / "certificates", "clients").certificate}"'

    def run(self, table: str, key: str, value: str) -> subprocess.CompletedProcess[str]:
        if value == _PEM:
            value = self.plain["tls"].get(key, self.clients)
        changed = {name: keys for name, keys in self.plain.items() if keys}
        if table == "roles":
            changed["tls"] = changed["tls"] | {"client_authority": self.clients}
        if table == "member" and key.endswith("address"):
            # Only a machine without an id names its own addresses.
            changed["member"] = {"data_directory": '"data"', "address": '"127.0.0.1:7004"',
                                 "client_address": '"127.0.0.1:7104"'}
        changed[table] = changed.get(table, {}) | {key: value}
        with tempfile.NamedTemporaryFile("w", dir=self.folder, suffix=".toml") as file:
            file.write(_text(changed))
            file.flush()
            return subprocess.run([str(self.program), "--check", "--config", file.name],
                                  capture_output=True, text=True, stdin=subprocess.DEVNULL,
                                  timeout=60, check=False)

    def takes(self, table: str, key: str, value: str) -> bool:
        return self.run(table, key, value).returncode == 0

    def keys(self, table: str) -> list[str]:
        """The message about a key that there is not lists those that there are."""
        listed = re.search(r"expected one of ([\w, ]+)", self.run(table, "none", "1").stderr)
        return listed[1].split(", ") if listed else []

    def values(self, table: str, key: str) -> list[str]:
        """The ends of a range, and every word; of keys that take any text, that."""
        if table == "tls" and self.takes(table, key, _PEM):
            return [_PEM]
        if self.takes(table, key, _TEXT):
            return [_TEXT]
        found = []
        for pool in _POOLS:
            taken = [value for value in pool if self.takes(table, key, value)]
            is_range = pool in (_NUMBERS, _TIMES, _SIZES) and key not in _WITH_ALL_UNITS
            found += [taken[0], taken[-1]] if is_range and taken else taken
        further = _FURTHER.get(f"{table}.{key}", ())
        return found + [value for value in further if self.takes(table, key, value)]


def _all(checker: _Checker, pool: concurrent.futures.Executor) -> Offer:
    rows = [(table, key) for table in checker.plain for key in checker.keys(table)]
    found = pool.map(lambda row: checker.values(*row), rows)
    return {f"{table.strip('[]')}.{key} = {value}": ""
            for (table, key), values in zip(rows, found) for value in values}


def _still(checker: _Checker, pool: concurrent.futures.Executor, then: Offer) -> Offer:
    def is_taken(thing: str) -> bool:
        name, _, value = thing.partition(" = ")
        table, _, key = name.partition(".")
        return checker.takes("[members]" if table == "members" else table, key, value)
    return {thing: "" for thing, taken in zip(then, pool.map(is_taken, then)) if taken}


def ask(programs: pathlib.Path, then: Offer | None = None) -> Offer:
    """All that is taken; or, much sooner, what is still taken of `then`."""
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder, \
            concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        checker = _Checker(programs, pathlib.Path(folder))
        plain = checker.run("cluster", "name", '"c"')
        if plain.returncode != 0:
            raise SystemExit(f"FAILED: a plain configuration is refused:\n{plain.stderr}")
        return _all(checker, pool) if then is None else _still(checker, pool, then)
