"""What a test of the programs asks for by name: a cluster, a shell, the simulator."""

import dataclasses
import pathlib
import shutil
import subprocess
from collections.abc import Callable, Iterator

import pytest

from cluster import MEMBERS, Cluster
from cluster_testing import await_members
from page_testing import ROOT, Shell, new_shell
from ports import free_ports


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--programs", type=pathlib.Path, default=ROOT / "build/release/bin",
                     help="the folder with holdfast, holdfastd and holdfast-sim")


@pytest.fixture(scope="session")
def programs(pytestconfig: pytest.Config) -> pathlib.Path:
    """The folder of the programs under test."""
    folder: pathlib.Path = pytestconfig.getoption("programs").resolve()
    if not folder.is_dir():
        pytest.fail(f"{folder} does not exist; run ./dev build fast, or name the folder of the "
                    "programs with --programs=DIR", pytrace=False)
    return folder


@pytest.fixture
def new_cluster(programs: pathlib.Path, tmp_path: pathlib.Path) -> Iterator[Callable[..., Cluster]]:
    """Makes initialised clusters of three, not yet started; takes the keywords of `configure`.

    After the test their members are killed, and a test that failed shows the ends of their logs.
    """
    clusters: list[Cluster] = []

    def make(**settings: object) -> Cluster:
        made = Cluster(programs, tmp_path / f"cluster{len(clusters) + 1}")
        clusters.append(made)
        made.configure(free_ports(4 * MEMBERS), **settings)
        made.initialise()
        return made

    yield make
    for made in clusters:
        made.kill_all()
        for log in sorted(made.folder.glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            print(f"--- {log.relative_to(tmp_path)}", *lines[-40:], sep="\n")


@pytest.fixture
def cluster(new_cluster: Callable[..., Cluster]) -> Cluster:
    """Three running members on loopback.  All vote, and name the same coordinator."""
    made = new_cluster()
    made.start_all()
    await_members(made)
    return made


@pytest.fixture
def shell(programs: pathlib.Path) -> Iterator[Shell]:
    """A bash in an empty folder, with the programs on its PATH.  Its jobs end with the test."""
    with new_shell(programs) as made:
        made.must('export PATH="$PWD/build/release/bin:$PATH"')
        yield made


@dataclasses.dataclass(frozen=True)
class Simulator:
    program: pathlib.Path
    folder: pathlib.Path

    def __call__(self, *arguments: object, exit_code: int = 0) -> subprocess.CompletedProcess[str]:
        """Runs the program in `folder`.  Another exit code fails the test."""
        done = subprocess.run([self.program, *map(str, arguments)], cwd=self.folder, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)
        if done.returncode != exit_code:
            pytest.fail(f"{done.args[1:]}: exit code {done.returncode}, not {exit_code}\n"
                        f"{done.stdout[-6000:]}{done.stderr[-4000:]}")
        return done


@pytest.fixture
def simulator(programs: pathlib.Path, tmp_path: pathlib.Path,
              request: pytest.FixtureRequest) -> Iterator[Simulator]:
    """Calls holdfast-sim in an empty folder.

    After a failure, the build folder gets a copy, because the next runs of pytest remove this one.
    """
    failed_before = request.session.testsfailed
    yield Simulator(programs / "holdfast-sim", tmp_path)
    if request.session.testsfailed > failed_before:
        kept = programs.parent / "failed" / tmp_path.name
        shutil.rmtree(kept, ignore_errors=True)
        shutil.copytree(tmp_path, kept, symlinks=True)
        print(f"the files for a replay are in {kept}")
