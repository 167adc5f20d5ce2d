"""Certificates in any chain and with any dates, made by the openssl program."""

import dataclasses
import itertools
import pathlib
import subprocess
import time

DAY = 86_400
_numbers = itertools.count(1)
_CONFIG = """
[ca]
default_ca = own
[own]
database = {stem}.index
new_certs_dir = {stem.parent}
rand_serial = yes
default_md = sha256
policy = any
x509_extensions = extensions
[any]
commonName = supplied
[extensions]
subjectKeyIdentifier = hash
{extensions}
"""


def openssl(*arguments: object) -> None:
    subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True)


@dataclasses.dataclass(frozen=True)
class Signed:
    name: str
    file: pathlib.Path
    key: pathlib.Path
    ends: int

    @property
    def date(self) -> str:
        return time.strftime("%Y-%m-%d", time.gmtime(self.ends))


class Signer:
    """Keeps its files in `folder`."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        folder.mkdir()

    def authority(self, name: str, by: Signed | None = None, lasts: int = 900 * DAY) -> Signed:
        return self._sign(self._draft(name, lasts), by, "basicConstraints = critical,CA:TRUE")

    def again(self, authority: Signed, by: Signed | None = None, lasts: int = 900 * DAY) -> Signed:
        """Another certificate for the same name and key."""
        draft = dataclasses.replace(self._draft(authority.name, lasts), key=authority.key)
        return self._sign(draft, by, "basicConstraints = critical,CA:TRUE")

    def leaf(self, name: str, by: Signed, lasts: int = 800 * DAY, more: str = "") -> Signed:
        return self._sign(self._draft(name, lasts), by, f"subjectAltName = IP:127.0.0.1\n{more}")

    def future_leaf(self, name: str, by: Signed) -> Signed:
        return self._sign(self._draft(name, 800 * DAY), by, "", begins=DAY)

    def _draft(self, name: str, lasts: int) -> Signed:
        stem = self.folder / str(next(_numbers))
        key = stem.with_suffix(".key")
        openssl("ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", key)
        return Signed(name, stem.with_suffix(".pem"), key, int(time.time()) + lasts)

    def _sign(
        self, draft: Signed, by: Signed | None, extensions: str, begins: int = -9 * DAY
    ) -> Signed:
        stem = draft.file.with_suffix("")
        request, config = stem.with_suffix(".csr"), stem.with_suffix(".cnf")
        stem.with_suffix(".index").touch()
        config.write_text(_CONFIG.format(stem=stem, extensions=extensions))
        openssl("req", "-new", "-key", draft.key, "-subj", f"/CN={draft.name}", "-out", request)
        issuer = ["-cert", by.file] if by else ["-selfsign"]
        start, end = (
            time.strftime("%y%m%d%H%M%SZ", time.gmtime(at))
            for at in (time.time() + begins, draft.ends)
        )
        openssl(
            *("ca", "-batch", "-notext", "-preserveDN", "-config", config, "-in", request),
            *(*issuer, "-keyfile", (by or draft).key, "-startdate", start, "-enddate", end),
            *("-out", draft.file),
        )
        return draft


def pem(*certificates: Signed) -> str:
    return "".join(each.file.read_text() for each in certificates)
