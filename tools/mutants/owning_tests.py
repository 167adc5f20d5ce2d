"""The unit tests of protocol/ and storage/, in a build that holds the drawn mutants."""

import json
import pathlib
import subprocess

# The tests in these folders of the build check the code of protocol/ and storage/ directly.
_FOLDERS = ("protocol", "storage", "scenarios/disk")


def owning_tests(build: pathlib.Path) -> list[str]:
    """Their names, which are also targets, and programs in the build's folder test/."""
    listed = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=build))
    names = []
    for test in listed["tests"]:
        properties = {each["name"]: each["value"] for each in test["properties"]}
        folder = pathlib.Path(properties["WORKING_DIRECTORY"])
        is_owner = any(folder.is_relative_to(build / each) for each in _FOLDERS)
        if is_owner and test["name"].endswith("_test"):
            names.append(test["name"])
    return names
