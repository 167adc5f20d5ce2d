"""What the tests of the Python clients share."""

import contextlib
import pathlib
from collections.abc import Iterator

import pytest

from both_clients_testing import KINDS
from machines_testing import Machines


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """A test with `machines` runs once with each client.

    The clients share their logic, so CI runs only the tests under faults with both.
    """
    if "machines" in metafunc.fixturenames:
        is_in_ci = metafunc.function.__name__.endswith("_under_faults")
        later = pytest.param("asyncio", marks=[] if is_in_ci else [pytest.mark.night("python")])
        metafunc.parametrize("machines", ["blocking", later], indirect=True)


@pytest.fixture
def machines(programs: pathlib.Path, tmp_path: pathlib.Path,
             request: pytest.FixtureRequest) -> Iterator[Machines]:
    with contextlib.ExitStack() as stack:
        yield Machines(programs, tmp_path, stack, KINDS[request.param])
