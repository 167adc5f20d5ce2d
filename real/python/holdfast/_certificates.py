"""A client's certificates: reading their files, and finding out whether a machine refuses them."""

import contextlib
import os
import re
import socket
import ssl
import time
from typing import Any

import grpc

from ._config import Path, Tls, text_of
from ._results import ConfigError


class Credentials:
    """What the three files had at one time."""

    def __init__(self, tls: Tls, texts: tuple[str, str, str]) -> None:
        self.texts = texts
        self.for_grpc: Any = grpc.ssl_channel_credentials(*(text.encode() for text in texts))
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._context.set_alpn_protocols(["h2"])
        # gRPC would report these mistakes only as connections that fail.
        try:
            self._context.load_cert_chain(tls.certificate, tls.key)
        except OSError as error:
            raise ConfigError(f"{tls.key}: tls.key does not belong to the certificate "
                              f"{tls.certificate}, or one of them is damaged ({error}); copy both "
                              "files again") from None
        try:
            self._context.load_verify_locations(tls.authority)
        except OSError as error:
            raise ConfigError(f"{tls.authority}: tls.authority is damaged ({error}); copy the file "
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
        # The program may change its working directory.
        self._tls = Tls(*(os.path.join(os.getcwd(), file) if not os.path.isabs(file) else file
                          for file in (tls.authority, tls.certificate, tls.key)))
        self._credentials = Credentials(self._tls, self._texts())

    def current(self) -> Credentials:
        """The last usable files count, because the present ones may be half replaced."""
        with contextlib.suppress(ConfigError):
            if (texts := self._texts()) != self._credentials.texts:
                self._credentials = Credentials(self._tls, texts)
        return self._credentials

    def _texts(self) -> tuple[str, str, str]:
        """In the order in which gRPC takes them."""
        return (_pem_of(self._tls.authority, "tls.authority", "CERTIFICATE"),
                _pem_of(self._tls.key, "tls.key", "PRIVATE KEY"),
                _pem_of(self._tls.certificate, "tls.certificate", "CERTIFICATE"))


def _pem_of(file: Path, setting: str, label: str) -> str:
    text = text_of(file, setting)
    if not re.search(rf"-----BEGIN [A-Z ]*{label}-----", text):
        raise ConfigError(f"{file}: {setting} has no {label.lower()}; name a PEM file with one")
    if re.search(r"BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED", text):
        raise ConfigError(f"{file}: {setting} has a passphrase; remove it with `openssl pkey`")
    return text
