#!/usr/bin/env python3
"""Builds programs of users of earlier releases with an installation of this build, and runs them:
programs_test.py BUILD-DIRECTORY COMPILER"""

import pathlib
import re
import sys
import tempfile

import beside  # noqa: F401  finds cluster
import libraries
import lists
import service
import stored_test
from libraries import run
from running import found_in_format, started

from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import check

FIRST = "0.1.0"
_BEFORE_FORMAT_4 = (FIRST, "0.2.0", "0.3.0")


def use_client(cluster: Cluster, client: pathlib.Path, version: str) -> None:
    if version in _BEFORE_FORMAT_4:
        cluster.initialise()
    else:
        found_in_format(4, cluster)
    with started(cluster):
        text = cluster.client_config.read_text()
        addresses = re.findall(r'^client_address = "(.*)"$', text, re.M)
        # The first release had no Client::open().
        arguments = [cluster.id(), *addresses] if version == FIRST else [cluster.client_config]
        check(run(client, *arguments) == f"as in {version}\n", "the client says so", cluster)


def use_member(cluster: Cluster, member: pathlib.Path, release: pathlib.Path) -> None:
    """A program that is the only member of a log, and that prints the defaults."""
    text = cluster.config(1).read_text()
    config = cluster.folder / "alone.toml"
    config.write_text("[[members]]".join(text.split("[[members]]")[:2]).replace("data1", "alone"))
    done = cluster.call("init", config=config)
    check(done.returncode == 0, "a log of one member", result=done)
    check(run(member, config) == f"as in {release.name}\n", "the member says so")
    defaults = run(member, "--options", config)
    then = (release / "cpp" / "configuration.txt").read_text()
    check(defaults == then, f"the defaults are as they were:\n{defaults}instead of\n{then}")


def use_service(cluster: Cluster, client: pathlib.Path, version: str) -> None:
    cluster.configure(free_ports(3 * MEMBERS))
    found_in_format(3, cluster)
    with started(cluster):
        check(run(client, cluster.client_config) == f"as in {version}\n",
              "the service's client says so", cluster)


def check_release(release: pathlib.Path, build: pathlib.Path, installed: pathlib.Path,
                  compiler: str) -> None:
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as name:
        programs = libraries.build(release, installed, pathlib.Path(name, "programs"), compiler)
        cluster = Cluster(build / "bin", pathlib.Path(name, "cluster"))
        cluster.configure(free_ports(3 * MEMBERS))
        if (programs / "client").exists():
            use_client(cluster, programs / "client", release.name)
        if (programs / "member").exists():
            use_member(cluster, programs / "member", release)
        if (programs / "service").exists():
            served = service.as_holdfastd(programs, build / "bin", pathlib.Path(name, "bin"))
            use_service(Cluster(served, pathlib.Path(name, "service")), programs / "service_client",
                        release.name)
            stored_test.open_service(release, served)
        libraries.replay(programs, release / "cpp" / "written")
        offers = libraries.ask(release, programs, installed)
        if offers := offers | service.ask(release, programs, build / "bin"):
            lists.require_kept(offers, [release])
    print(f"the programs of {release.name} compile and work")


def main() -> None:
    build, compiler = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as name:
        installed = libraries.install(build, pathlib.Path(name))
        for release in lists.releases():
            if (release / "cpp").exists():
                check_release(release, build, installed, compiler)


if __name__ == "__main__":
    main()
