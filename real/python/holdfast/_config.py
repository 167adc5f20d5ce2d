"""Reads the configuration file of a client, and its certificates."""

import contextlib
import dataclasses
import os
import pathlib
import re
import tomllib

from ._results import ConfigError

Path = str | os.PathLike[str]

_ADDRESS = re.compile(r"(?:\[[\w:.%-]+\]|[\w.-]+):(\d{1,5})", re.ASCII)
_PEM_BLOCK = re.compile(r"^-----BEGIN.*\n(?:(?!-----).*\n)*-----END.*\n", re.MULTILINE)
# A part of a PEM text, or all of it in Base64. Messages show paths, so it must not count as one.
_MANGLED_PEM = re.compile(r"\n|-----BEGIN|-----END|LS0tLS|\AM[A-Za-z0-9+/= ]{63,}\Z")
_USE_WRITTEN_FILE = "use the client's file that `holdfast new-cluster` or `new-client` has written"


@dataclasses.dataclass(frozen=True)
class Tls:
    """PEM files: the authority that signs the members, and the client's certificate and key."""

    authority: Path
    certificate: Path
    key: Path


@dataclasses.dataclass(frozen=True)
class Pem:
    """A PEM text, and the file that holds it. That is the configuration if `is_inside`."""

    file: Path
    is_inside: bool
    text: str = dataclasses.field(repr=False)


@dataclasses.dataclass(frozen=True)
class ConfiguredTls(Tls):
    """Certificates that follow a configuration. The path of a text inside it is `file` itself."""

    file: pathlib.Path
    inside: dict[str, str] = dataclasses.field(repr=False)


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


def _pem_blocks_in(value: str) -> str:
    """Returns the blocks without indentation and empty lines, or "" if one of them has no end."""
    lines = (line.strip().lstrip("\ufeff") for line in value.splitlines())
    text = "".join(line + "\n" for line in lines if line)
    blocks = _PEM_BLOCK.findall(text)
    return "".join(blocks) if len(blocks) == text.count("-----BEGIN") else ""


def _tls_of(table: object, file: pathlib.Path) -> ConfiguredTls | None:
    if table is None or (isinstance(table, dict) and table.get("mode") == "off"):
        return None
    # The program may change its working directory.
    whole_path = file.absolute()
    paths, inside = {}, {}
    for name in ("authority", "certificate", "key"):
        value = table.get(name) if isinstance(table, dict) else None
        if not isinstance(value, str) or not value:
            raise ConfigError(f"{file}: tls.{name} is missing, or is not a string; set it to the "
                              "path of a PEM file, or to the PEM text itself")
        if blocks := _pem_blocks_in(value):
            paths[name], inside[name] = whole_path, blocks
        elif _MANGLED_PEM.search(value):
            raise ConfigError(f"{file}: tls.{name} is neither a path nor a whole PEM text; copy "
                              "all lines from -----BEGIN to -----END, and keep their line breaks")
        else:
            paths[name] = whole_path.parent / value
    return ConfiguredTls(**paths, file=whole_path, inside=inside)


def _tables_of(file: pathlib.Path) -> dict[str, object]:
    try:
        return tomllib.loads(text_of(file, "the configuration"))
    except tomllib.TOMLDecodeError as error:
        raise ConfigError(f"{file}: the file is not valid TOML: {error}; correct it, or "
                          f"{_USE_WRITTEN_FILE}") from None


def current(tls: Tls) -> Tls:
    """Returns what the configuration says now, or else `tls`."""
    # A pipe cannot be read again.
    if isinstance(tls, ConfiguredTls) and os.path.isfile(tls.file):
        with contextlib.suppress(ConfigError):
            return _tls_of(_tables_of(tls.file).get("tls"), tls.file) or tls
    return tls


def pem_of(tls: Tls, name: str) -> Pem:
    """Reads "authority", "certificate" or "key"."""
    file = getattr(tls, name)
    if isinstance(tls, ConfiguredTls) and name in tls.inside:
        return Pem(file, True, tls.inside[name])
    return Pem(file, False, text_of(file, f"tls.{name}"))


def load(place: Path | None) -> Config:
    file = _file_at(place)
    tables = _tables_of(file)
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
