"""Makes a CTest entry of each test that pytest finds (tools/cmake/PytestEntries.cmake)."""

import re

import pytest

# SKIP_RETURN_CODE of the entries, so that CTest does not count a skipped test as passed.
SKIPPED = 77
WAITING_FIXTURES = {"cluster", "new_cluster", "service", "shell"}


def name_of(item: pytest.Item) -> str:
    """test_fixtures.py::test_shell[tls] becomes fixtures.shell.tls."""
    parts = [item.path.stem, *item.nodeid.split("::", 1)[1].split("::")]
    name = ".".join(part.removeprefix("test_") for part in parts)
    return re.sub(r"[^\w.-]+", "_", name.replace("[", ".").removesuffix("]"))


def labels_of(item: pytest.Item) -> list[str]:
    fixtures = set(getattr(item, "fixturenames", ()))
    labels = ["sim"] if "simulator" in fixtures else []
    if fixtures & WAITING_FIXTURES or item.get_closest_marker("real"):
        computes = item.get_closest_marker("computes") or item.get_closest_marker("long")
        labels += ["real"] if computes else ["real", "waits"]
    labels += [f"night_{mark.args[0]}" for mark in item.iter_markers("night")]
    return labels + (["long"] if item.get_closest_marker("long") else [])


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--ctest", action="store_true",
                     help="with --collect-only, print a call of CMake for each test; "
                          f"otherwise exit with {SKIPPED} if a test was skipped")


def pytest_collection_finish(session: pytest.Session) -> None:
    if not (session.config.getoption("ctest") and session.config.getoption("collectonly")):
        return
    names = [name_of(item) for item in session.items]
    for name, item in zip(names, session.items):
        if names.count(name) > 1:
            raise pytest.UsageError(f"{item.nodeid} and another test would both be called {name} "
                                    "in CTest; rename one of them")
        labels = ";".join(labels_of(item))
        print(f'pytest_entry({name} [==[{item.nodeid}]==] "{labels}")')


def pytest_sessionfinish(session: pytest.Session) -> None:
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if session.config.getoption("ctest") and not session.config.getoption("collectonly"):
        if session.exitstatus == pytest.ExitCode.OK and reporter.stats.get("skipped"):
            session.exitstatus = SKIPPED
