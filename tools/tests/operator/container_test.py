#!/usr/bin/env python3
"""Runs the steps of the Containerfile, and a member in the result: container_test.py BUILD [BASE]

It needs no container engine. The image that FROM names is stood in for by the folder BASE, which
debootstrap makes unless it exists, and which stays as it is.
"""

import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import machines
from cluster_testing import check

FILE = pathlib.Path(__file__).resolve().parents[2] / "package" / "Containerfile"
CONFIG = "/etc/holdfast/holdfast.toml"


def run(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True)
    check(done.returncode == 0, "a step works", result=done)
    return done.stdout


def inside(root, *command, user="0:0"):
    environment = (f"PATH={machines.PATH}", "DEBIAN_FRONTEND=noninteractive")
    return ["env", "-i", *environment, "chroot", f"--userspec={user}", root, *command]


def build(root, context):
    """Returns what the image says about how it is run."""
    text = re.sub(r"^#.*\n", "", FILE.read_text(), flags=re.M).replace("\\\n", "")
    image = {}
    for word, rest in (line.split(" ", 1) for line in text.splitlines() if line):
        if word == "FROM":
            check(rest == "${BASE}" and image.get("ARG") == "BASE", "the builder names the base")
        elif word == "COPY":
            pattern, target = rest.split()
            (source,) = context.glob(pattern)
            shutil.copy(source, root / target.lstrip("/"))
        elif word == "RUN":
            # An engine lends its own settings for the network.
            for lent in ("etc/hosts", "etc/resolv.conf"):
                shutil.copy(f"/{lent}", root / lent)
            run(*inside(root, "/bin/sh", "-c", rest, user=image.get("USER", "0:0")))
        else:
            check(word in ("ARG", "USER", "VOLUME", "EXPOSE", "CMD"), f"this test knows {word}")
            image[word] = rest
    return image


def use(root, image):
    """As the file's head says: read-only, with two volumes, and the member as process 1."""
    user, volume = image["USER"], root / image["VOLUME"].lstrip("/")
    files = root.parent / "files"
    run(*inside(root, "holdfast", "new-cluster", "--client", "shop:read", "--output", "/tmp/files",
                "127.0.0.1"))
    shutil.move(root / "tmp/files", files)
    run("chown", user, files / "member1/holdfast.toml")
    ports = set(re.findall(r':(\d+)"', (files / "member1/holdfast.toml").read_text()))
    check(ports == set(image["EXPOSE"].split()), f"the ports {ports} are exposed")
    (listen,) = re.findall(r"^#   (\[listen\].*?)^#$", FILE.read_text(), re.S | re.M)
    with (files / "member1/holdfast.toml").open("a") as file:
        file.write("\n" + listen.replace("#   ", ""))
    run("mount", "--bind", volume, volume)
    run("mount", "--bind", "-o", "ro", files / "member1", root / "etc/holdfast")
    run("mount", "-o", "remount,bind,ro", root)
    run(*inside(root, "holdfast", "init", "--config", CONFIG, user=user))
    # A shell keeps the network in which the member and its clients meet.
    holder = "ip link set lo up && echo up && read _"
    with subprocess.Popen(
        ["unshare", "--net", "sh", "-c", holder], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as network:
        check(network.stdout.readline() == b"up\n", "there is a network")
        enter = ["nsenter", "--net", f"--target={network.pid}"]
        for entry in ("first", "second"):
            found = live(enter, root, image, entry)
        check(re.findall(r"\t(.*)", found) == ["first", "second"], f"the volume has kept {found}")


def live(enter, root, image, entry):
    """One life of a container, with one append; returns the log."""
    command = inside(root, *json.loads(image["CMD"]), user=image["USER"])
    apart = ["unshare", "--pid", "--fork", "--kill-child", f"--mount-proc={root}/proc"]
    container = subprocess.Popen([*enter, *apart, *command])
    try:
        client = [*enter, *inside(root, "holdfast", user=image["USER"])]
        end = time.monotonic() + machines.PATIENCE
        while subprocess.run([*client, "status"], capture_output=True).returncode != 0:
            check(time.monotonic() < end and container.poll() is None, "the member starts")
        run(*client, "append", entry)
        found = run(*client, "read")
        pid = pathlib.Path(f"/proc/{container.pid}/task/{container.pid}/children").read_text()
        run("kill", f"-{signal.SIGTERM}", pid.strip())
        check(container.wait(machines.PATIENCE) == 0, "as process 1, it ends on SIGTERM")
        return found
    finally:
        container.kill()


def main():
    if why := machines.why_not():
        print(f"{why}: no image is made")
        sys.exit(machines.SKIPPED)
    machines.go_apart("--mount")
    with tempfile.TemporaryDirectory(prefix="holdfast-container-") as folder:
        folder = pathlib.Path(folder)
        base = machines.bare_debian(pathlib.Path((sys.argv[2:] or [folder / "base"])[0]))
        config = pathlib.Path(sys.argv[1], "CPackConfig.cmake")
        run("cpack", "--config", config, "-B", folder, "-D", "CPACK_COMPONENTS_ALL=holdfast;system")
        with machines.in_memory() as memory:
            root = machines.overlay(base, memory)
            # An engine mounts this too.  Without it, the programs do not find their libstdc++.
            run("mount", "-t", "proc", "proc", root / "proc")
            image = build(root, folder)
            use(root, image)
    print("the Containerfile: passed")


if __name__ == "__main__":
    main()
