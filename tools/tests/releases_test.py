#!/usr/bin/env python3
"""The programs of another release are built once, and members take turns with them."""

import pathlib
import subprocess
import tempfile
import unittest

import releases

PRESETS = """{"version": 6, "configurePresets": [
  {"name": "release", "generator": "Ninja", "binaryDir": "${sourceDir}/build/release"}]}
"""
# Each program is a file that says how often it was built.
LISTS = """cmake_minimum_required(VERSION 4.4)
project(scratch LANGUAGES NONE)
foreach(name holdfast holdfastd holdfast-sim chaos_client)
  add_custom_command(OUTPUT ${name}.made COMMAND echo built >> ${name}.made VERBATIM)
  add_custom_target(${name} DEPENDS ${name}.made)
endforeach()
"""


class Build(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.git("init", "--quiet")
        self.commit(PRESETS, LISTS)

    def git(self, *arguments: str) -> None:
        who = ["-c", "user.name=Test", "-c", "user.email=test@localhost"]
        subprocess.run(["git", *who, *arguments], cwd=self.root, check=True)

    def commit(self, presets: str, lists: str) -> None:
        (self.root / "CMakePresets.json").write_text(presets)
        (self.root / "CMakeLists.txt").write_text(lists)
        self.git("add", "CMakePresets.json", "CMakeLists.txt")
        self.git("commit", "--quiet", "--message", "Change")

    def test_only_once(self) -> None:
        self.commit(PRESETS, "this is no list")
        for _ in range(2):
            build = releases.build("HEAD~1", self.root)
            self.assertEqual((build / "holdfastd.made").read_text(), "built\n")
        self.assertEqual(build.parts[-5:-3], ("build", "releases"))

    def test_unknown_commit(self) -> None:
        for name in ("0.0.7", "--help", "HEAD:CMakeLists.txt"):
            with self.assertRaisesRegex(releases.ReleaseError, f"there is no commit '{name}'"):
                releases.build(name, self.root)

    def test_failed_build(self) -> None:
        self.commit(PRESETS, LISTS.replace("echo built", "false"))
        with self.assertRaisesRegex(releases.ReleaseError, "ninja .* failed .*build.log"):
            releases.build("HEAD", self.root)
        self.commit("{}", LISTS)
        with self.assertRaisesRegex(releases.ReleaseError, "cmake .* failed .*configure.log"):
            releases.build("HEAD", self.root)


class Rollout(unittest.TestCase):
    def test_all_up_then_all_down(self) -> None:
        old, new = pathlib.Path("old"), pathlib.Path("new")
        rollout = releases.Rollout((1, 2), old, new)
        seen = [list(rollout.builds.values())]
        for _ in range(5):
            rollout.advance()
            seen.append(list(rollout.builds.values()))
        self.assertEqual(seen, [[old, old], [new, old], [new, new], [old, new], [old, old],
                                [new, old]])


if __name__ == "__main__":
    unittest.main()
