"""Plays the scheduler, the kubelet, the volumes and the name server for a real API server.

Each pod runs what its manifest says, as that user, with a read-only root, and in a network
namespace with an address that no pod had before. The caller has mount, network and PID namespaces
of its own, so the network leads nowhere else.
"""

import base64
import os
import pathlib
import shlex
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request
from typing import Any

import machines
from control_plane import CORE, ControlPlane, call

_GATEWAY = machines.address_of(0)
# For so many seconds the name server repeats an answer, also an outdated one, as a cache does.
_CACHE_SECONDS = 3


class NameServer:
    def __init__(self) -> None:
        self.addresses: dict[str, str] = {}
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind((_GATEWAY, 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        cache: dict[tuple[str, str], tuple[float, str | None]] = {}
        while True:
            query, asker = self._socket.recvfrom(512)
            labels, at = [], 12
            while query[at]:
                labels.append(query[at + 1:at + 1 + query[at]].decode())
                at += 1 + query[at]
            name = ".".join(labels)
            # Each pod has a cache of its own, so that pods disagree for a while.
            key = (asker[0], name)
            if key not in cache or cache[key][0] < time.monotonic():
                cache[key] = (time.monotonic() + _CACHE_SECONDS, self.addresses.get(name))
            address, record = cache[key][1], b""
            if address and query[at + 1:at + 3] == b"\0\1":
                record = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address)
            head = struct.pack("!5H", 0x8580 if address else 0x8583, 1, bool(record), 0, 0)
            self._socket.sendto(query[:2] + head + query[12:at + 5] + record, asker)


class Projection:
    """The files of a secret or a ConfigMap, behind links as a kubelet makes them."""

    def __init__(self, folder: pathlib.Path, volume: Any, group: int) -> None:
        self.folder, self._group = folder, group
        self.kind = "secrets" if "secret" in volume else "configmaps"
        self._source = volume.get("secret") or volume["configMap"]
        self.name: str = self._source.get("secretName") or self._source["name"]
        self._files: dict[str, bytes] = {}
        shutil.rmtree(folder, ignore_errors=True)

    def update(self, data: dict[str, str]) -> None:
        """Changes all files at once. If a key has gone, a running pod keeps all its old files."""
        items = self._source.get("items") or [{"key": key, "path": key} for key in data]
        if self._files and any(item["key"] not in data for item in items):
            return
        texts = {item["path"]: data[item["key"]] for item in items}
        files = {path: base64.b64decode(text) if self.kind == "secrets" else text.encode()
                 for path, text in texts.items()}
        if files == self._files:
            return
        self._files, version = files, f"..{time.time_ns()}"
        for path, content in files.items():
            file = self.folder / version / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            os.chown(file, 0, self._group)
            file.chmod(self._source["defaultMode"])
        (self.folder / "..new").symlink_to(version)
        (self.folder / "..new").replace(self.folder / "..data")
        for name in {path.split("/")[0] for path in files} - set(os.listdir(self.folder)):
            (self.folder / name).symlink_to(f"..data/{name}")


class Pod:
    def __init__(self, manifest: Any, number: int, folder: pathlib.Path) -> None:
        self.name: str = manifest["metadata"]["name"]
        self.spec = manifest["spec"]
        (self.container,) = self.spec["containers"]
        self.address = machines.address_of(number)
        self.link = f"pod{number}"
        self.root = folder / self.link
        self.is_ready = self.is_stopping = False
        self.reported: object = None
        self.projections: list[Projection] = []
        self._failures = 0
        self._next_probe = 0.0

    def start(self) -> None:
        """Also writes the script enter-NAME, which runs a command in the pod."""
        link, folder = self.link, self.root.parent
        call("sh", "-ec", f"""ip netns add {link}
             ip link add {link} up master switch type veth peer name eth0 netns {link}
             ip -n {link} address add {self.address}/24 dev eth0
             ip -n {link} link set eth0 up; ip -n {link} link set lo up""")
        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        enter = folder / f"enter-{self.name}"
        variables = [f"{each['name']}={each['value']}" for each in self.container.get("env", [])]
        command = [word.replace("$$", "$") for word in self.container["command"]]
        enter.write_text(
            f"exec nsenter --net=/run/netns/{link} chroot --userspec={user} {self.root} env -i "
            f'PATH={machines.PATH} HOSTNAME={self.spec.get("hostname", self.name)} '
            f'{shlex.join(variables)} "$@"\n')
        with open(folder / f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen(["sh", enter, *command], stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)
        delay = self.container.get("readinessProbe", {}).get("initialDelaySeconds", 0)
        self._next_probe = time.monotonic() + delay

    def _answers(self, kind: str) -> bool:
        probe = self.container[kind]
        ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        page = f"http://{self.address}:{ports[probe['httpGet']['port']]}{probe['httpGet']['path']}"
        try:
            with urllib.request.urlopen(page, timeout=probe["timeoutSeconds"]):
                return True
        except OSError:
            return False

    def probe(self) -> None:
        readiness = self.container.get("readinessProbe")
        if readiness is None:
            self.is_ready = True
        elif time.monotonic() >= self._next_probe:
            self._next_probe = time.monotonic() + readiness["periodSeconds"]
            if all(map(self._answers, ("startupProbe", "livenessProbe", "readinessProbe"))):
                self.is_ready, self._failures = True, 0
            else:
                self._failures += 1
                self.is_ready &= self._failures < readiness["failureThreshold"]

    def vanish(self) -> None:
        """The network goes first, so that nobody hears of the end of a running process."""
        call("ip", "link", "delete", self.link)
        self.process.kill()
        self.process.wait()
        call("ip", "netns", "delete", self.link)


class PodRunner:
    """Runs the pods of the namespace `default`. `programs` maps paths in the image to files."""

    def __init__(self, api: ControlPlane, folder: pathlib.Path,
                 programs: dict[str, pathlib.Path]) -> None:
        self._api, self._folder = api, folder
        self._pods: dict[str, Pod] = {}
        self.started = 0
        # The name of each pod that has started, with the time by the monotonic clock.
        self.starts: list[tuple[str, float]] = []
        # Pods of these names find no node.
        self.unschedulable: set[str] = set()
        # A member that exits with one of these codes stays down.  Any other fails the test.
        self.tolerated_codes: set[int] = set()
        # `folder` is in memory, where a member refuses to keep its log.
        self._volumes = tempfile.TemporaryDirectory(dir="/var/tmp", ignore_cleanup_errors=True)
        call("mount", "-t", "tmpfs", "tmpfs", "/run")
        call("ip", "link", "add", "switch", "up", "address", "02:00:00:00:00:01", "type", "bridge")
        call("ip", "address", "add", f"{_GATEWAY}/24", "dev", "switch")
        self._names = NameServer()
        self.image = machines.overlay(pathlib.Path("/"), folder / "image")
        for name, text in (("resolv.conf", f"nameserver {_GATEWAY}\n"),
                           ("nsswitch.conf", "hosts: dns\n")):
            (self.image / "etc" / name).unlink(missing_ok=True)
            (self.image / "etc" / name).write_text(text)
        for path, file in programs.items():
            (self.image / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, self.image / path)
        threading.Thread(target=self._run, daemon=True).start()

    def volume_of(self, claim: Any) -> pathlib.Path:
        return pathlib.Path(self._volumes.name) / f"volume-{claim['metadata']['uid']}"

    def _run(self) -> None:
        while True:
            try:
                self._follow()
            except urllib.error.HTTPError as error:
                # The object has changed or gone since it was listed.
                if error.code not in (404, 409):
                    raise
            time.sleep(0.3)

    def _follow(self) -> None:
        wanted = {pod["metadata"]["uid"]: pod for pod in self._api.all("pods").values()}
        for uid in self._pods.keys() - wanted.keys():
            self._pods.pop(uid).vanish()
        for uid, manifest in wanted.items():
            if uid in self._pods:
                self._tend(self._pods[uid], manifest["metadata"])
            else:
                self._schedule(manifest)
        sources = {kind: self._api.all(kind, "owner!=helm") for kind in ("secrets", "configmaps")}
        for projection in [each for pod in self._pods.values() for each in pod.projections]:
            if source := sources[projection.kind].get(projection.name):
                projection.update(source["data"])
        services, addresses = self._api.all("services"), {}
        for uid, pod in self._pods.items():
            service = services.get(pod.spec.get("subdomain"), {}).get("spec", {})
            if (service.get("clusterIP") == "None"
                    and service["selector"].items() <= wanted[uid]["metadata"]["labels"].items()
                    and (pod.is_ready or service.get("publishNotReadyAddresses"))):
                name = "{hostname}.{subdomain}.default.svc.cluster.local".format(**pod.spec)
                addresses[name] = pod.address
        self._names.addresses = addresses

    def _schedule(self, manifest: Any) -> None:
        pod = Pod(manifest, self.started + 1, self._folder)
        volumes = {volume["name"]: self._volume(pod, volume) for volume in pod.spec["volumes"]}
        if None in volumes.values() or pod.name in self.unschedulable:
            return
        uid = manifest["metadata"]["uid"]
        self._api.request("POST", f"{CORE}/pods/{pod.name}/binding",
                          {"metadata": {"name": pod.name, "uid": uid}, "target": {"name": "node"}})
        pod.root.mkdir()
        call("mount", "--bind", "-o", "ro", self.image, pod.root)
        for path in ("dev", "proc"):
            call("mount", "--rbind", f"/{path}", pod.root / path)
        for mount in pod.container["volumeMounts"]:
            path = mount["mountPath"].lstrip("/")
            (self.image / path).mkdir(parents=True, exist_ok=True)
            mode = "ro" if mount.get("readOnly") else "rw"
            call("mount", "--bind", "-o", mode, volumes[mount["name"]], pod.root / path)
        pod.start()
        self._pods[uid] = pod
        self.started += 1
        self.starts.append((pod.name, time.monotonic()))

    def _volume(self, pod: Pod, volume: Any) -> pathlib.Path | None:
        """The folder to mount, or None while its claim is missing."""
        group = pod.spec["securityContext"]["fsGroup"]
        if source := volume.get("persistentVolumeClaim"):
            claim = self._api.all("persistentvolumeclaims").get(source["claimName"])
            if claim is None or "deletionTimestamp" in claim["metadata"]:
                return None
            folder = self.volume_of(claim)
            folder.mkdir(exist_ok=True)
            os.chown(folder, 0, group)
            folder.chmod(0o2775)
            return folder
        files = Projection(self._folder / f"{pod.link}-{volume['name']}", volume, group)
        files.update(self._api.request("GET", f"{CORE}/{files.kind}/{files.name}")["data"])
        pod.projections.append(files)
        return files.folder

    def _tend(self, pod: Pod, metadata: Any) -> None:
        path, code = f"{CORE}/pods/{pod.name}", pod.process.poll()
        if "deletionTimestamp" in metadata:
            if not pod.is_stopping:
                pod.process.terminate()
            pod.is_stopping, pod.is_ready = True, False
        elif code is None:
            pod.probe()
        elif code in self.tolerated_codes:
            pod.is_ready = False
        else:
            assert pod.spec["restartPolicy"] == "Never" and code == 0, f"{pod.name} ended: {code}"
            pod.is_ready = False
        phase = "Running" if code is None or code in self.tolerated_codes else "Succeeded"
        if pod.reported != (phase, pod.is_ready):
            ready = {"type": "Ready", "status": str(pod.is_ready),
                     "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
            self._api.request("PATCH", f"{path}/status", {
                "metadata": {"resourceVersion": metadata["resourceVersion"]},
                "status": {"phase": phase, "podIP": pod.address, "conditions": [ready]}})
            pod.reported = (phase, pod.is_ready)
        if pod.is_stopping and code is not None:
            self._api.request("DELETE", path,
                              {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})
