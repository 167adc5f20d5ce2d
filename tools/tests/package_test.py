#!/usr/bin/env python3
"""Makes the Debian package, looks into it, and lives with it: package_test.py BUILD-DIRECTORY

It is installed, used, run as a service and purged in a mount namespace whose / is an overlay, so that the machine stays as
it is; that takes root.
"""

import gzip
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import systemd_apart
from cluster import free_ports

FILES = {"usr/bin/holdfast", "usr/bin/holdfastd", "usr/bin/holdfast-sim", "etc/holdfast/example.toml", "usr/lib/systemd/system/holdfastd@.service",
         "usr/lib/systemd/system/holdfast-backup@.service", "usr/lib/systemd/system/holdfast-backup@.timer",
         "usr/libexec/holdfast/scheduled-backup",
         "usr/share/doc/holdfast/copyright", "usr/share/doc/holdfast/test/simulator.md", "usr/share/doc/holdfast/operate/deploy.md",
         "usr/share/doc/holdfast/operate/maintenance.md", "usr/share/doc/holdfast/operate/disasters.md",
         "usr/share/doc/holdfast/holdfast.proto"}
# What others keep of a package that was there and is gone.
KEPT_BY_OTHERS = re.compile(r"(var/(lib/dpkg|log|cache|backups)|run|tmp|usr/share/info|usr/share/applications)(/|$)|etc/(passwd|group|shadow|"
                            r"gshadow|subuid|subgid)-?$|etc/\.pwd\.lock$|etc/ld\.so\.cache$")
ACCOUNTS = ("etc/passwd", "etc/group")
PATIENCE = 60  # seconds: for a busy machine
LIBRARIES = {"libisal2", "libssl3", "libgrpc++1.51", "libprotobuf-lite32"}


def run(*command):
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=300, check=False)
    check(done.returncode == 0, f"{command}: exit {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def check(condition, what):
    if not condition:
        sys.exit(f"FAILED: {what}")


def complete(file, program, *line):
    """What bash offers for the last word of the line."""
    words = " ".join(f"'{word}'" for word in (program, *line))
    script = f"source '{file}'; COMP_WORDS=({words}); COMP_CWORD={len(line)}; _{program}; echo \"${{COMPREPLY[*]}}\""
    return run("bash", "-c", script).split()


def check_manual(root, program, section):
    page = gzip.decompress((root / f"usr/share/man/man{section}/{program}.{section}.gz").read_bytes()).decode()
    option = "last" if program == "holdfast-sim" else "config"
    check(page.startswith(f".TH {program.upper()} {section} ") and f"\\-\\-{option}" in page, f"the manual of {program}: {page[:300]}")
    said = subprocess.run(["groff", "-man", "-Tutf8", "-ww"], input=page.encode(), capture_output=True, check=False)
    check(said.returncode == 0 and not said.stderr, f"groff has nothing to say of it: {said.stderr.decode()}")
    file = root / "usr/share/bash-completion/completions" / program
    if program == "holdfast":
        check(complete(file, program, "ba") == ["backup"], "a command is completed")
        check(complete(file, program, "backup", "--out") == ["--output"], "an option is completed")
    elif program == "holdfast-sim":
        check(complete(file, program, "fli") == ["flight"], "a command is completed")
    else:
        check(complete(file, program, "--conf") == ["--config"], "an option is completed")
    before = {"holdfast": ("backup", "--config"), "holdfast-sim": ("replay",)}.get(program, ("--config",))
    check(complete(file, program, *before, "/etc/host.con") == ["/etc/host.conf"], "a file is completed")


def check_pages(folder):
    """The package has every page of the manual, and every file that a page links to."""
    docs = pathlib.Path(__file__).resolve().parents[2] / "docs"
    for source in docs.rglob("*.md"):
        page = folder / source.relative_to(docs)
        check(page.is_file(), f"it has {page}")
        prose = re.sub(r"(?s)```.*?```|`[^`\n]*`", "", page.read_text())
        for target in re.findall(r"\]\((?!\w+:)([^()\s#]+)[^()\s]*\)", prose):
            check((page.parent / target).exists(), f"it has {target}, to which {page} links")


def without_comments(path):
    return "\n".join(line for line in path.read_text().splitlines() if not line.startswith("#"))


def check_unit(root, program):
    path = root / "usr/lib/systemd/system/holdfastd@.service"
    unit = without_comments(path)
    check("Type=notify" in unit and "ExecStart=/usr/bin/holdfastd --config /etc/holdfast/%i.toml" in unit, "the unit")
    check("StartLimitIntervalSec=0" in unit, "the member's own pauses after crashes decide")
    check("WatchdogSec=" in unit, "systemd watches the loop")
    if shutil.which("systemd-analyze") is None:
        print("systemd-analyze is not there: the unit is not verified by it")
        return
    # It looks for the program where the unit says.
    named = root / "holdfastd@orders.service"
    named.write_text(path.read_text().replace("/usr/bin/holdfastd", str(program)))
    said = subprocess.run(["systemd-analyze", "verify", "--man=no", str(named)], capture_output=True, text=True, check=False)
    of_ours = [line for line in said.stderr.splitlines() if "holdfastd" in line]
    check(not of_ours, f"systemd-analyze has nothing to say of it: {of_ours}")
    # An exposure of 2.0 of 10 at most.  That a member runs under it is shown by operator/day2_test.py.
    run("systemd-analyze", "security", "--offline=true", "--threshold=20", named)


# --- a life of the package, in a root of its own

def completed(example):
    """The example with an id, and without the certificates, which loopback does not need."""
    return re.sub(r"(?s)\[tls].*?(?=\[\[members)", "", example.replace("# id =", "id = 7"))


def configuration(ports):
    example = completed(pathlib.Path("/etc/holdfast/example.toml").read_text())
    head, _, first = example.partition("[[members]]")
    own = first.partition("[[members]]")[0]
    for written, port in zip((":7001", ":7101", ":7201"), ports):
        own = own.replace(written, f":{port}")
    return (head + "[[members]]" + own).replace("NAME", "orders").replace("10.0.0.", "127.0.0.")


def use(ports):
    """As the package's documentation says: a member as the user holdfast, and an entry."""
    as_holdfast = ("setpriv", "--reuid=holdfast", "--regid=holdfast", "--init-groups", "--")
    config = pathlib.Path("/etc/holdfast/orders.toml")
    config.write_text(configuration(ports))
    # As root, who leaves the directory to the user of the service.
    run("holdfast", "init", "--config", config)
    store = pathlib.Path("/var/lib/holdfast/orders/log")
    shutil.chown(store, "root")
    checked = subprocess.run([*as_holdfast, "holdfastd", "--check", "--config", config], capture_output=True, text=True,
                             check=False)
    check(checked.returncode == 10 and "chown" in checked.stderr, f"--check finds a part that is root's: {checked}")
    shutil.chown(store, "holdfast")
    with open("/tmp/member.log", "w", encoding="utf-8") as log:
        member = subprocess.Popen([*as_holdfast, "holdfastd", "--config", str(config)], stdin=subprocess.DEVNULL, stdout=log,
                                  stderr=log)
    try:
        end = time.monotonic() + PATIENCE
        while (appended := subprocess.run(["holdfast", "append", "--config", str(config), "hello"], capture_output=True,
                                          text=True, check=False)).returncode != 0:
            check(time.monotonic() < end, f"an append: {appended}\n{pathlib.Path('/tmp/member.log').read_text()}")
        check(run("holdfast", "read", "--config", config) == f"{appended.stdout.strip()}\thello\n", "the entry is read")
        daemons = run("ps", "-o", "user=", "-C", "holdfastd").split()
        check("holdfast" in daemons, f"it runs as holdfast: {daemons}")
        owner = pathlib.Path("/var/lib/holdfast/orders/identity").owner()
        check(owner == "holdfast", f"its files belong to {owner}")
        check("booted" in run("holdfast-sim", "flight", "/var/lib/holdfast/orders/flight"), "its flight record is read")
    finally:
        member.terminate()
        code = member.wait(PATIENCE)
    check(code == 0, f"the daemon ends with {code}")
    check("event=ended exit_code=0" in pathlib.Path("/tmp/member.log").read_text(), "it ends as asked")
    return appended.stdout.strip()


def serve(appended):
    """The member of `use`, as a service of systemd's, with the directory that it has."""
    if why := systemd_apart.why_not():
        print(f"{why}: the service is not started")
        return
    units, service = pathlib.Path("/tmp/units"), "holdfastd@orders.service"
    (units / f"{service}.d").mkdir(parents=True)
    shutil.copy("/usr/lib/systemd/system/holdfastd@.service", units)
    log = pathlib.Path("/tmp/service.log")
    (units / f"{service}.d/log.conf").write_text(f"[Service]\nStandardError=append:{log}\nRestartSec=1\n")
    config = pathlib.Path("/etc/holdfast/orders.toml")
    systemd = systemd_apart.Systemd(units)

    def told(*arguments):
        done = systemd.call(*arguments, service)
        check(done.returncode == 0, f"systemctl {arguments}: {done}\n{log.read_text() if log.exists() else 'no log'}")

    def wait_for(condition, what):
        end = time.monotonic() + PATIENCE
        while not condition():
            check(time.monotonic() < end, f"{what}\n{systemd.call('status', service).stdout}\n{log.read_text()}")
            time.sleep(0.1)

    def entries():
        done = subprocess.run(["holdfast", "read", "--config", config], capture_output=True, text=True, check=False)
        return done.stdout

    try:
        # It returns when the member says that it is ready.
        told("start")
        check("event=ready" in log.read_text(), f"it was ready when systemd said so: {log.read_text()}")
        wait_for(lambda: entries() == f"{appended}\thello\n", "what was appended before is there")
        first = systemd.value(service, "MainPID")
        systemd.run("kill", "-KILL", first)
        wait_for(lambda: systemd.value(service, "MainPID") not in ("0", first), "killed, it is started again")
        wait_for(lambda: entries() == f"{appended}\thello\n", "with what it had")
        told("reload")
        right = config.read_text()
        config.write_text(right.replace("[member]", "[member]\nnonsense = 1"))
        systemd.call("restart", service)
        wait_for(lambda: systemd.value(service, "ActiveState") == "failed", "a wrong configuration ends it")
        restarts = systemd.value(service, "NRestarts")
        time.sleep(3)
        check(systemd.value(service, "NRestarts") == restarts == "0", f"and it is not tried again: {restarts} times")
        config.write_text(right)
        told("start")
        removed = systemd.run("dpkg", "-r", "holdfast")
        check(removed.returncode == 0, f"dpkg -r: {removed}")
        check(systemd.value(service, "MainPID") == "0", "a removal stops it")
        check(log.read_text().rstrip().endswith("event=ended exit_code=0"), f"as asked: {log.read_text()}")
    finally:
        systemd.end()
    print("served", flush=True)


def live(package, ports):
    """Inside the overlay, whose / is chrooted into."""
    run("dpkg", "-i", package)
    shown = run("dpkg-query", "-W", "-f", "${Conffiles}", "holdfast")
    check("/etc/holdfast/example.toml" in shown, f"dpkg knows the configuration: {shown}")
    serve(use(ports))
    run("dpkg", "-r", "holdfast")
    check(pathlib.Path("/etc/holdfast/example.toml").exists(), "a removal keeps the configuration")
    enabled = pathlib.Path("/etc/systemd/system/multi-user.target.wants/holdfastd@purged.service")
    if enabled.parent.is_dir():
        enabled.symlink_to("/usr/lib/systemd/system/holdfastd@.service")
    run("dpkg", "-P", "holdfast")
    check(not enabled.is_symlink(), "a purge disables members")
    left = pathlib.Path("/var/lib/holdfast/orders")
    check(left.is_dir() and pathlib.Path("/etc/holdfast/orders.toml").exists(), "a purge leaves a log, and who it is, alone")
    shutil.rmtree(left)
    pathlib.Path("/etc/holdfast/orders.toml").unlink()
    run("dpkg", "-i", package)
    run("dpkg", "-P", "holdfast")
    print("lived", flush=True)


def overlay(folder):
    """Mounts one on a copy of / that is written to below `folder`; only in a mount namespace of its own."""
    run("mount", "-t", "tmpfs", "tmpfs", folder)
    for name in ("upper", "work", "root"):
        (folder / name).mkdir()
    layers = f"lowerdir=/,upperdir={folder}/upper,workdir={folder}/work"
    run("mount", "-t", "overlay", "overlay", "-o", layers, folder / "root")
    for name in ("proc", "dev", "sys"):
        run("mount", "--rbind", f"/{name}", folder / "root" / name)


def live_apart(folder, package, ports):
    """Run by `unshare --mount`; says what is left."""
    before = {name: pathlib.Path("/", name).read_text() for name in ACCOUNTS}
    overlay(folder)
    root = folder / "root"
    shutil.copy(package, root / "tmp/holdfast.deb")
    child = os.fork()
    if child == 0:
        os.chroot(root)
        os.chdir("/")
        live("/tmp/holdfast.deb", ports)
        os._exit(0)
    check(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 0, "its life in the overlay")
    upper = folder / "upper"
    # Of a folder that something was in for a while there is a copy there.
    left = [name for path in upper.rglob("*") for name in (str(path.relative_to(upper)),)
            if not (path.is_dir() and pathlib.Path("/", name).is_dir()) and not KEPT_BY_OTHERS.match(name)]
    check(not left, f"a purge leaves nothing: {left}")
    for name, text in before.items():
        check((root / name).read_text() == text, f"/{name} is as it was")


def check_life(folder, package):
    if os.geteuid() != 0:
        print("not root: the package is not installed")
        return
    probe = subprocess.run(["unshare", "--mount", "sh", "-c", "mount -t tmpfs tmpfs /mnt && mkdir /mnt/a /mnt/b /mnt/c && mount -t "
                            "overlay overlay -o lowerdir=/,upperdir=/mnt/a,workdir=/mnt/b /mnt/c"], capture_output=True, text=True,
                           check=False)
    if probe.returncode != 0:
        print(f"no overlay can be mounted ({probe.stderr.strip()}): the package is not installed")
        return
    place = folder / "overlay"
    place.mkdir()
    run("unshare", "--mount", "--propagation", "private", sys.executable, pathlib.Path(__file__).resolve(), "--apart", place,
        package, *free_ports(3))


def check_libraries(package, root):
    """That programs can be built with it is shown by examples_test.py."""
    depends = run("dpkg-deb", "-f", package, "Depends").strip().split(", ")
    installed = run("dpkg-query", "-W", "-f=${db:Status-Status} ${Package}\\n").splitlines()
    for need in depends:
        check(any(f"installed {name}" in installed for name in need.split(" | ")), f"{need} is installed here")
    run("dpkg-deb", "-x", package, root)
    there = {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()}
    for file in ("lib/cmake/holdfast/holdfastConfig.cmake", "lib/holdfast/libholdfast_real_client.a",
                 "lib/cmake/holdfast/holdfast_serve.cmake", "lib/holdfast/libholdfast_daemon.a",
                 "lib/pkgconfig/holdfast-client.pc", "include/holdfast/client.h",
                 "share/holdfast/holdfast.proto", "share/doc/libholdfast-dev/examples/copy_lines.cc"):
        check(f"usr/{file}" in there, f"it has {file}")


def main():
    build = pathlib.Path(sys.argv[1])
    with tempfile.TemporaryDirectory(prefix="holdfast-package-") as folder:
        folder = pathlib.Path(folder)
        run("cpack", "--config", build / "CPackConfig.cmake", "-B", folder)
        packages = {path.name.split("_")[0]: path for path in folder.glob("*.deb")}
        check(set(packages) == {"holdfast", "libholdfast-dev", "python3-holdfast"}, f"three packages: {packages}")
        check_libraries(packages["libholdfast-dev"], folder / "dev")
        # python/test_python_package.py looks at this package in detail.
        check("dist-packages/holdfast/py.typed" in run("dpkg-deb", "-c", packages["python3-holdfast"]), "it has the client")
        package = packages["holdfast"]
        depends = run("dpkg-deb", "-f", package, "Depends")
        check(all(library in depends for library in LIBRARIES), f"it depends on what it links: {depends}")
        root, control = folder / "root", folder / "control"
        run("dpkg-deb", "-x", package, root)
        run("dpkg-deb", "-e", package, control)
        there = {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()}
        check(there >= FILES, f"it has {FILES - there}")
        check(all(path.startswith(("usr/", "etc/holdfast/")) for path in there), f"it keeps to /usr and its configuration: {there}")
        check_pages(root / "usr/share/doc/holdfast")
        for script in ("postinst", "prerm", "postrm"):
            run("sh", "-n", control / script)
        check_unit(root, root / "usr/bin/holdfastd")
        for program, section in (("holdfast", 1), ("holdfastd", 8), ("holdfast-sim", 1)):
            run(root / "usr/bin" / program, "--help")
            check_manual(root, program, section)
        # The example is a sound configuration, once it has an id and a directory.
        example = completed((root / "etc/holdfast/example.toml").read_text())
        config = folder / "example.toml"
        config.write_text(example.replace("/var/lib/holdfast/NAME", str(folder / "data")).replace("10.0.0.", "127.0.0."))
        run(root / "usr/bin/holdfast", "init", "--config", config)
        check_life(folder, package)
    print("the package: passed")


if __name__ == "__main__":
    if sys.argv[1] == "--apart":
        live_apart(pathlib.Path(sys.argv[2]), sys.argv[3], sys.argv[4:])
    else:
        main()
