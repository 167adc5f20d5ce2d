"""Reads the configuration file of a client, and its certificates."""

import dataclasses
import os
import pathlib
import re
import tomllib

from ._results import ConfigError

Path = str | os.PathLike[str]

_ADDRESS = re.compile(r"(?:\[[\w:.%-]+\]|[\w.-]+):(\d{1,5})", re.ASCII)
_USE_WRITTEN_FILE = "use the client's file that `holdfast new-cluster` or `new-client` has written"


@dataclasses.dataclass(frozen=True)
class Tls:
    """PEM files: the authority that signs the members, and the client's certificate and key."""

    authority: Path
    certificate: Path
    key: Path


@dataclasses.dataclass(frozen=True)
class Config:
    cluster: int
    addresses: list[str]
    tls: Tls | None


def checked_address(address: object, origin: str) -> str:
    found = _ADDRESS.fullmatch(address) if isinstance(address, str) else None
    if not found or not 0 < int(found[1]) < 65536:
        raise ConfigError(f'{origin}: {address!r} is not an address; write HOST:PORT, such as '
                          '"db1:7301" or "[::1]:7301"')
    return found[0]


def text_of(file: Path, what: str) -> str:
    """Returns the text without a byte order mark, and with plain line ends."""
    try:
        return pathlib.Path(file).read_text(encoding="utf-8-sig")
    except OSError as error:
        raise ConfigError(f"{file}: cannot read {what}: {error.strerror}; check the path and its "
                          "permissions") from None
    except UnicodeDecodeError:
        raise ConfigError(f"{file}: {what} is not text in UTF-8; save it in that "
                          "encoding") from None


def _file_at(place: Path | None) -> pathlib.Path:
    named = os.environ.get("HOLDFAST_CONFIG") if place is None else place
    if not named:
        raise ConfigError("no configuration is named; pass the client's file or its folder to "
                          "Client.open(), or set HOLDFAST_CONFIG")
    path = pathlib.Path(named)
    if not os.path.isdir(path):
        return path
    files = sorted(file for file in path.glob("*.toml") if not file.name.startswith("."))
    if len(files) != 1:
        found = ", ".join(file.name for file in files) or "none"
        raise ConfigError(f"{path}: the folder must have one .toml file, and has {found}; name the "
                          "client's file")
    return files[0]


def _tls_of(table: object, file: pathlib.Path) -> Tls | None:
    if table is None or (isinstance(table, dict) and table.get("mode") == "off"):
        return None
    paths = []
    for name in ("authority", "certificate", "key"):
        value = table.get(name) if isinstance(table, dict) else None
        if not isinstance(value, str) or not value:
            raise ConfigError(f"{file}: tls.{name} is missing, or is not a string; set it to the "
                              "path of a PEM file")
        paths.append(file.parent / value)
    return Tls(*paths)


def load(place: Path | None) -> Config:
    file = _file_at(place)
    try:
        tables = tomllib.loads(text_of(file, "the configuration"))
    except tomllib.TOMLDecodeError as error:
        raise ConfigError(f"{file}: the file is not valid TOML: {error}; correct it, or "
                          f"{_USE_WRITTEN_FILE}") from None
    head, members = tables.get("cluster"), tables.get("members")
    cluster = head.get("id") if isinstance(head, dict) else None
    if type(cluster) is not int or not 0 < cluster < 1 << 63:
        raise ConfigError(f"{file}: cluster.id must be a whole number from 1 to 2^63-1; "
                          f"{_USE_WRITTEN_FILE}")
    addresses = [checked_address(member["grpc_address"], f"{file}: grpc_address")
                 for member in (members if isinstance(members, list) else [])
                 if isinstance(member, dict) and "grpc_address" in member]
    if not addresses:
        raise ConfigError(f"{file}: no [[members]] table has a grpc_address, which this client "
                          "needs; add it here and in the members' files (docs/program/grpc.md)")
    return Config(cluster, addresses, _tls_of(tables.get("tls"), file))
