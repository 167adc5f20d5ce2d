"""A real API server with its controllers, on the loopback of the caller's own network namespace.

The servers end with the caller's PID namespace.
"""

import json
import os
import pathlib
import secrets
import ssl
import subprocess
import time
import urllib.request
from collections.abc import Callable
from typing import Any

PROGRAMS = ("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd")
PATIENCE = 300  # seconds: for a busy machine
CORE = "/api/v1/namespaces/default"
_SERVER = "https://127.0.0.1:6443"
_CONTROLLERS = "statefulset,disruption,job,serviceaccount,garbagecollector,pvc-protection"


def call(*command: object) -> None:
    subprocess.run([str(part) for part in command], check=True, stdout=subprocess.DEVNULL)


def until(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"the time ran out before {what}")
        time.sleep(0.2)


class ControlPlane:
    """Starts the servers, and points KUBECONFIG at them."""

    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self._token = secrets.token_hex(16)
        key, certificate = folder / "api.key", folder / "api.crt"
        call("openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key)
        call("openssl", "req", "-x509", "-key", key, "-subj", "/CN=api", "-out", certificate,
             "-addext", "subjectAltName=IP:127.0.0.1")
        self._tls = ssl.create_default_context(cafile=certificate)
        (folder / "tokens").write_text(f"{self._token},admin,admin,system:masters\n")
        self._start("etcd", f"--data-dir={folder}/etcd")
        self._start(
            "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
            "--advertise-address=192.0.2.1", "--service-cluster-ip-range=198.51.100.0/24",
            f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
            f"--token-auth-file={folder}/tokens", f"--service-account-issuer={_SERVER}",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}")
        os.environ["KUBECONFIG"] = str(folder / "kubeconfig")
        for step in (f"set-cluster test --server={_SERVER} --certificate-authority={certificate}",
                     f"set-credentials admin --token={self._token}",
                     "set-context test --cluster=test --user=admin", "use-context test"):
            call("kubectl", "config", *step.split())
        until("the API server answers", lambda: self._has(CORE))
        self._start("kube-controller-manager", f"--kubeconfig={folder}/kubeconfig",
                    "--leader-elect=false", "--secure-port=0", f"--controllers={_CONTROLLERS}")
        until("the controllers work", lambda: self._has(f"{CORE}/serviceaccounts/default"))

    def _start(self, *command: str) -> None:
        with open(self._folder / f"{command[0]}.log", "w") as log:
            subprocess.Popen(command, stdout=log, stderr=log)

    def _has(self, path: str) -> bool:
        try:
            return bool(self.request("GET", path))
        except OSError:
            return False

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Raises HTTPError if the server refuses."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        request = urllib.request.Request(
            _SERVER + path, None if body is None else json.dumps(body).encode(), method=method,
            headers={"Authorization": f"Bearer {self._token}",
                     "Content-Type": f"application/{kind}"})
        with urllib.request.urlopen(request, context=self._tls, timeout=PATIENCE) as answer:
            return json.load(answer)

    def all(self, kind: str, labels: str = "") -> dict[str, Any]:
        """The objects of this kind that the selector `labels` finds, by name."""
        found = self.request("GET", f"{CORE}/{kind}?labelSelector={labels}")["items"]
        return {each["metadata"]["name"]: each for each in found}
