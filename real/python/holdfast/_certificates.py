"""A client's certificates: reading their files, and finding out whether a machine refuses them."""

import contextlib
import os
import re
import socket
import ssl
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import grpc

from ._config import ConfiguredTls, Path, Pem, Tls, current, pem_of
from ._results import ConfigError


class Credentials:
    """The three PEM texts at one time."""

    def __init__(self, pems: tuple[Pem, Pem, Pem]) -> None:
        self.pems = authority, key, certificate = pems
        self.for_grpc: Any = grpc.ssl_channel_credentials(*(pem.text.encode() for pem in pems))
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._context.set_alpn_protocols(["h2"])
        # gRPC would report these mistakes only as connections that fail.
        try:
            with _as_file(certificate) as certificate_file, _as_file(key) as key_file:
                self._context.load_cert_chain(certificate_file, key_file)
        except OSError as error:
            raise ConfigError(f"{key.file}: tls.key does not belong to the certificate "
                              f"{certificate.file}, or one of them is damaged ({error}); copy "
                              "both again") from None
        try:
            with _as_file(authority) as authority_file:
                self._context.load_verify_locations(authority_file)
        except OSError as error:
            raise ConfigError(f"{authority.file}: tls.authority is damaged ({error}); copy it "
                              "again") from None

    def why_refused(self, host: str, endpoints: list[tuple[str, int]], timeout: float) -> str:
        """Returns why a handshake fails because of a certificate, or else an empty string.

        It makes a handshake of its own, because gRPC gives every failure to connect one status.
        """
        deadline = time.monotonic() + timeout
        for endpoint in endpoints:
            if (left := deadline - time.monotonic()) <= 0:
                break
            with contextlib.suppress(OSError), socket.create_connection(endpoint, left) as plain:
                return self._why_refused_on(plain, host.partition("%")[0].rstrip("."))
        return ""

    def _why_refused_on(self, plain: socket.socket, host: str) -> str:
        try:
            secured = self._context.wrap_socket(plain, server_hostname=host)
        except ssl.SSLCertVerificationError as error:
            return f"this client refuses the machine's certificate: {error.verify_message}"
        # A machine checks the client's certificate after the client's part of the handshake.  It
        # then sends the settings of HTTP/2, or closes the connection.
        with secured, contextlib.suppress(ssl.SSLError, ConnectionError):
            if secured.recv(1):
                return ""
        return ("the machine refuses this client's certificate, which has expired, or is from "
                "another authority")


class Certificates:
    """Follows the files, so that a program outlasts a renewal or a change of the authority."""

    def __init__(self, tls: Tls) -> None:
        if not isinstance(tls, ConfiguredTls):
            # The program may change its working directory.
            tls = Tls(*(os.path.join(os.getcwd(), file) if not os.path.isabs(file) else file
                        for file in (tls.authority, tls.certificate, tls.key)))
        self._tls = tls
        self._credentials = Credentials(_pems_of(tls))

    def current(self) -> Credentials:
        """The last usable files count, because the present ones may be half replaced."""
        with contextlib.suppress(ConfigError):
            tls = current(self._tls)
            if (pems := _pems_of(tls)) != self._credentials.pems:
                self._credentials = Credentials(pems)
            self._tls = tls
        return self._credentials


def _pems_of(tls: Tls) -> tuple[Pem, Pem, Pem]:
    """In the order in which gRPC takes them."""
    return (_checked_pem(tls, "authority", "CERTIFICATE"), _checked_pem(tls, "key", "PRIVATE KEY"),
            _checked_pem(tls, "certificate", "CERTIFICATE"))


def _checked_pem(tls: Tls, name: str, label: str) -> Pem:
    pem = pem_of(tls, name)
    if not re.search(rf"-----BEGIN [A-Z ]*{label}-----", pem.text):
        raise ConfigError(f"{pem.file}: tls.{name} has no {label.lower()}; give it a PEM file or "
                          "text with one")
    if re.search(r"BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED", pem.text):
        raise ConfigError(f"{pem.file}: tls.{name} has a passphrase; remove it with `openssl pkey`")
    return pem


@contextlib.contextmanager
def _as_file(pem: Pem) -> Iterator[Path]:
    """The module ssl takes a key only from a file. On Linux, that file stays in memory."""
    if not pem.is_inside:
        yield pem.file
        return
    in_memory = hasattr(os, "memfd_create")
    with open(os.memfd_create("pem"), "wb") if in_memory else tempfile.NamedTemporaryFile() as file:
        file.write(pem.text.encode())
        file.flush()
        yield f"/proc/self/fd/{file.fileno()}" if in_memory else file.name
