#!/usr/bin/env python3
"""Shows how ./dev sets a machine up, with stand-ins for dpkg, apt, sudo and id."""

import concurrent.futures
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]

PACKAGES = """# a comment
[sim]
cmake      # why
[build]
ninja-build
[check]
clang-tidy
[long]
lintian
[peers]
new-boost | old-boost | boost*-dev   # either
[long-servers]
slurmd
"""
# Installing X pulls in libX, and removes Y if $CONFLICTS has X:Y.  Calls that change the machine are written down.
APT_GET = """
[[ -z ${APT_STATUS:-} ]] || { echo "apt says no" >&2; exit "$APT_STATUS"; }
for name; do
  for pair in ${CONFLICTS:-}; do
    [[ $pair == "$name":* ]] || continue
    [[ $* != *--no-remove* ]] || exit 100
    echo "Remv ${pair#*:} [1]"
  done
  [[ $name == install || $name == -* ]] || printf 'Inst lib%s %s(1 Debian)\\nInst %s (1 Debian)\\n' "$name" "${OLD:-}" "$name"
done
[[ $* != *Dir::State::Lists* ]] || { echo "apt-get ${*:5}" >>"$CALLS.unpacked"; exit; }
[[ $* == *--simulate* || $* == *--download-only* ]] || echo "apt-get ${*:3}" >>"$CALLS"
"""
# dpkg-query knows only $INSTALLED, and the package $SERVICE starts a service.
STUBS = {
    "dpkg-query": 'for p in "${@:3}"; do for i in $INSTALLED; do [[ $i != $p ]] || echo "installed $i"; done; done; exit 1',
    "apt-cache": "printf '%s\\n' boost-doc boost1.88-dev",
    "apt-get": APT_GET,
    "apt-config": "echo archives=/nowhere/",
    "dpkg-deb": '[[ $2 != /nowhere/${SERVICE:-}_* ]] || echo "deb-systemd-invoke start a.service"',
    "id": 'echo "$FAKE_UID"',
    "cmake": 'mkdir -p "build/$2" && touch "build/$2/build.ninja"',
    "ninja": 'echo "ninja: no work to do."',
    "g++": "",
    "python3": "",
}


class DevPackages(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.root = pathlib.Path(self.folder.name)
        for path in ("dev", "CMakePresets.json"):
            shutil.copy(ROOT / path, self.root / path)
        (self.root / "tools").mkdir()
        (self.root / "tools/packages.txt").write_text(PACKAGES)
        (self.root / "tools/lint").mkdir()
        shutil.copy(ROOT / "tools/lint/base.txt", self.root / "tools/lint")
        self.bin = self.root / "bin"
        self.bin.mkdir()
        for name in ("bash", "env", "awk", "dirname", "mkdir", "touch", "tail", "flock", "cmp", "cp", "nproc", "cat", "rm", "sleep", "chmod", "ln"):
            (self.bin / name).symlink_to(shutil.which(name))
        for name, body in STUBS.items():
            self.stub(name, body)

    def tearDown(self):
        self.folder.cleanup()

    def stub(self, name, body):
        file = self.bin / name
        file.write_text(f"#!{shutil.which('bash')}\n{body}\n")
        file.chmod(0o755)

    def dev(self, *arguments, installed, uid=0, **environment):
        run = subprocess.run(
            [str(self.root / "dev"), *arguments], cwd=self.root, capture_output=True, text=True, stdin=subprocess.DEVNULL,
            env={"PATH": str(self.bin), "CALLS": str(self.root / "calls"), "INSTALLED": installed,
                 "FAKE_UID": str(uid), **environment},
        )
        calls = self.root / "calls"
        return run.returncode, run.stdout + run.stderr, calls.read_text().splitlines() if calls.exists() else []

    def test_nothing_missing_nothing_said(self):
        status, output, calls = self.dev("build", installed="cmake ninja-build")
        self.assertEqual((status, output, calls), (0, "dev: configuring release\n", []))
        self.assertEqual(self.dev("build", installed="cmake ninja-build"), (0, "", []))

    def test_root_installs_only_what_is_missing(self):
        status, output, calls = self.dev("build", installed="cmake")
        self.assertEqual(status, 0, output)
        self.assertEqual(calls[0].split()[:2], ["apt-get", "update"])
        self.assertTrue(calls[1].startswith("apt-get install --yes --no-install-recommends --no-remove"), calls)
        self.assertTrue(calls[1].endswith(" ninja-build"), calls)
        self.assertNotIn("cmake", calls[1])

    def test_two_callers_at_once_install_in_turn(self):
        self.stub("apt-get", 'mkdir "$CALLS.lock" || exit 100; sleep 0.2; rm -r "$CALLS.lock"\n' + APT_GET)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = list(pool.map(lambda _: self.dev("build", installed="cmake"), range(2)))
        self.assertEqual([status for status, _, _ in runs], [0, 0], runs)

    def test_the_checks_need_their_own_group(self):
        _, _, calls = self.dev("check", installed="cmake ninja-build")
        self.assertTrue(calls[1].endswith(" clang-tidy"), calls)

    def test_the_long_tests_need_theirs_too(self):
        _, _, calls = self.dev("test", "--long", installed="cmake ninja-build clang-tidy")
        self.assertTrue(calls[1].endswith(" lintian"), calls)
        (self.root / "calls").unlink()
        _, _, calls = self.dev("test", installed="cmake ninja-build clang-tidy")
        self.assertEqual(calls, [])

    def test_cmake_looks_for_libraries_again_after_an_installation(self):
        installed = "cmake ninja-build clang-tidy"
        self.dev("build", installed=installed)
        # ninja calls CMake if this file is newer than build.ninja.
        cache = self.root / "build/release/CMakeCache.txt"
        cache.touch()
        os.utime(cache, (0, 0))
        self.dev("test", installed=installed)
        self.assertEqual(cache.stat().st_mtime, 0)
        self.dev("test", "--long", installed=installed)
        self.assertGreater(cache.stat().st_mtime, 0)

    def test_it_says_what_it_installs(self):
        _, output, _ = self.dev("test", "--long", installed="cmake clang-tidy")
        self.assertIn("dev: installing ninja-build lintian\n", output)
        self.assertIn("installs or upgrades: libninja-build ninja-build liblintian lintian\n", output)

    def test_a_dependency_that_starts_a_service_stops_it(self):
        status, output, calls = self.dev("build", installed="cmake", SERVICE="libninja-build")
        self.assertEqual((status, calls), (2, ["apt-get update"]))
        self.assertIn("nothing was installed: these packages would start a service: libninja-build\n", output)
        # The upgrade of a service that is there adds none.
        self.assertEqual(self.dev("build", installed="cmake", SERVICE="libninja-build", OLD="[0] ")[0], 0)

    def test_a_script_that_only_runs_at_boot_does_not_stop_it(self):
        (self.root / "tools/packages.txt").write_text("[long]\nsudo\n")
        _, _, calls = self.dev("test", "--long", installed="", SERVICE="sudo")
        self.assertTrue(calls[-1].endswith(" sudo"), calls)

    def test_a_server_is_unpacked_once_and_without_root(self):
        for _ in range(2):
            _, _, calls = self.dev("test", "--long", uid=1000,
                                   installed="cmake ninja-build clang-tidy lintian")
            self.assertEqual(calls, [])
            self.assertEqual((self.root / "calls.unpacked").read_text(), "apt-get update\napt-get download slurmd\n")

    def test_a_removal_stops_it(self):
        status, output, calls = self.dev("build", installed="cmake", CONFLICTS="ninja-build:samurai")
        self.assertEqual((status, calls), (2, ["apt-get update"]))
        self.assertIn("nothing was installed: apt would remove samurai\n", output)
        self.assertIn("\n  apt-get install --no-install-recommends ninja-build\n", output)

    def test_either_of_two_packages_will_do(self):
        for boost in ("new-boost", "old-boost", "boost1.90-dev"):
            self.assertEqual(self.dev("peers", installed=f"cmake ninja-build {boost}")[2], [])
        self.assertTrue(self.dev("peers", installed="cmake ninja-build")[2][-1].endswith("--no-remove new-boost"))

    def test_it_takes_the_one_that_removes_nothing(self):
        _, _, calls = self.dev("peers", installed="cmake ninja-build", CONFLICTS="new-boost:old-headers")
        self.assertTrue(calls[-1].endswith("--no-remove old-boost"), calls)
        _, _, calls = self.dev("peers", installed="cmake ninja-build", CONFLICTS="new-boost:x old-boost:x")
        self.assertTrue(calls[-1].endswith("--no-remove boost1.88-dev"), calls)

    def test_sudo_when_not_root(self):
        self.stub("sudo", 'echo "sudo" >>"$CALLS"; exec "$@"')
        status, output, calls = self.dev("build", installed="cmake", uid=1000)
        self.assertEqual(status, 0, output)
        self.assertEqual([c.split()[0] for c in calls], ["sudo", "apt-get", "sudo", "sudo", "apt-get"])

    def test_neither_root_nor_sudo_prints_the_command(self):
        status, output, calls = self.dev("build", installed="cmake", uid=1000)
        self.assertEqual((status, calls), (2, []))
        self.assertIn("apt-get update && apt-get install --no-install-recommends --no-remove", output)
        self.assertIn(" ninja-build\n", output)

    def test_a_failed_installation_is_reported(self):
        status, output, _ = self.dev("build", installed="cmake", APT_STATUS="100")
        self.assertEqual(status, 1)
        self.assertIn("apt says no", output)
        self.assertRegex(output, r"failed \(exit 100\): .*apt-get .*update")

    def test_other_systems_are_told(self):
        for name in ("dpkg-query", "ninja", "g++", "python3"):
            os.remove(self.bin / name)
        status, output, calls = self.dev("build", installed="")
        self.assertEqual((status, calls), (2, []))
        self.assertRegex(output, r"missing programs: ninja, g\+\+ .*, python3")
        for name in ("ninja", "clang++", "python3"):
            self.stub(name, "")
        self.stub("cmake", 'echo "cmake $*" >>"$CALLS"')
        status, _, calls = self.dev("build", installed="", CXX="clang++")
        self.assertEqual((status, calls), (0, ["cmake --preset release -DCMAKE_CXX_COMPILER=clang++"]))

    def test_the_simulator_needs_less_until_another_command_needs_all(self):
        self.stub("cmake", 'echo "cmake $*" >>"$CALLS"; mkdir -p "build/$2/bin"; touch "build/$2/build.ninja"\n'
                           'printf "#\\nCMAKE_HOME_DIRECTORY:INTERNAL=%s\\nHOLDFAST_DAEMON:BOOL=%s\\n" "$PWD" "${3#*=}" '
                           '>"build/$2/CMakeCache.txt"')
        configured = ["cmake --preset fast -DHOLDFAST_DAEMON=OFF"]
        self.assertEqual(self.dev("sim", installed="cmake")[2], configured)
        self.assertEqual(self.dev("sim", installed="cmake")[2], configured)
        configured.append("cmake --preset fast -DHOLDFAST_DAEMON=ON")
        self.assertEqual(self.dev("build", "fast", installed="cmake ninja-build")[2], configured)
        self.assertEqual(self.dev("sim", installed="cmake ninja-build")[2], configured)

    def test_a_build_shows_its_progress_and_the_time_left(self):
        self.stub("ninja", 'echo "[1/20] Building a"; sleep 3; echo "[2/20] Building b"; echo "[20/20] Linking c"')
        lines = self.dev("build", installed="cmake ninja-build")[1].splitlines()
        self.assertEqual(lines[1], "dev: building release all: step 1 of 20")
        self.assertRegex(lines[2], r"step 2 of 20, about \d+ (s|min) left$")
        self.assertEqual(lines[3:], ["dev: building release all: step 20 of 20"])

    def test_a_failed_build_shows_why(self):
        self.stub("ninja", 'echo "x.cc:1: error: no"; exit 1')
        status, output, _ = self.dev("build", installed="cmake ninja-build")
        self.assertEqual(status, 1)
        self.assertIn("x.cc:1: error: no", output)

    def test_a_build_folder_from_elsewhere_is_configured_anew(self):
        self.stub("cmake", 'echo "cmake $*" >>"$CALLS"; mkdir -p build/release && touch build/release/build.ninja\n'
                           'printf "# a cache\\nCMAKE_HOME_DIRECTORY:INTERNAL=%s\\nX:Y=1\\n" "$PWD" >build/release/CMakeCache.txt')
        everything = "cmake ninja-build"
        self.assertEqual(self.dev("build", installed=everything)[2], ["cmake --preset release"])
        self.assertEqual(self.dev("build", installed=everything)[2], ["cmake --preset release"])
        # Moved, together with its build folder.
        there = pathlib.Path(self.folder.name) / "there"
        there.mkdir()
        for name in ("dev", "CMakePresets.json", "tools", "build"):
            (self.root / name).rename(there / name)
        self.root = there
        self.assertEqual(self.dev("build", installed=everything), (0, "dev: configuring release\n", ["cmake --fresh --preset release"]))
        self.assertEqual(self.dev("build", installed=everything)[:2], (0, ""))

    def test_arguments_and_directory_reach_the_program(self):
        program = self.root / "build/fast/bin/holdfast-run"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!{shutil.which('bash')}\necho \"$PWD: $*\"; exit 12\n")
        program.chmod(0o755)
        status, output, _ = self.dev("sim", "--seed", "7 8", installed="cmake ninja-build")
        self.assertEqual((status, output.splitlines()[0]), (12, f"{self.root.resolve()}: run --seed 7 8"))

    def test_the_whole_simulator_is_built_when_it_is_first_called(self):
        self.stub("ninja", 'file=$2/bin/${*: -1}; mkdir -p "${file%/*}"; rm -f "$file"\n'
                           'echo "echo ${*: -1} \\"\\$*\\"" >"$file"; chmod +x "$file"')
        self.assertIn("holdfast-run run 7\n", self.dev("sim", "7", installed="cmake")[1])
        environment = {"PATH": str(self.bin), "INSTALLED": "cmake"}
        said = subprocess.run([self.root / "build/release/bin/holdfast-sim", "explore", "a b"], env=environment,
                              capture_output=True, text=True, check=True).stdout
        self.assertEqual(said, "holdfast-sim explore a b\n")
        self.assertIn("holdfast-sim run 7\n", self.dev("sim", "7", installed="cmake")[1])

    def with_programs_that_name_their_preset(self):
        self.stub("cmake", '[[ ! -L build/$2/bin ]] || rm "build/$2/bin"; touch "build/$2/build.ninja"')
        self.stub("ninja", 'mkdir -p "$2/bin"; for name in "${@:5}"; do rm -f "$2/bin/$name"\n'
                           'echo "echo $name of $2 \\"\\$*\\"" >"$2/bin/$name"; chmod +x "$2/bin/$name"; done')
        return {"PATH": str(self.bin), "INSTALLED": "cmake ninja-build"}

    def test_the_folder_of_release_always_has_the_programs(self):
        environment = self.with_programs_that_name_their_preset()

        def said(command):
            return subprocess.check_output(["bash", "-c", command], cwd=self.root, env=environment, text=True).strip()

        self.assertEqual(said("./dev build fast holdfast; build/release/bin/holdfast"), "holdfast of build/fast")
        self.assertEqual(said("./dev sim"), "holdfast-run of build/fast run")
        self.assertEqual(said("./dev bench"), "holdfast-bench of build/release")
        self.assertEqual(said("build/release/bin/holdfast"), "holdfast of build/release")
        self.assertEqual(said("./dev sim"), "holdfast-run of build/release run")

    def test_only_the_first_run_at_a_terminal_is_short(self):
        environment = self.with_programs_that_name_their_preset()
        screen, terminal = os.openpty()
        for expected in ("run --seeds 200", "run"):
            subprocess.run([self.root / "dev", "sim"], env=environment, stdout=terminal, check=True)
            self.assertEqual(os.read(screen, 1000).decode().strip(), f"holdfast-run of build/fast {expected}")
        os.close(screen)
        os.close(terminal)

    def test_mistakes_are_named(self):
        for arguments, text in [(["frob"], "unknown command 'frob'"), (["build", "slow"], "unknown preset 'slow'"),
                                (["test", "--preset"], "--preset needs a name"), (["test", "x"], "unknown argument 'x'")]:
            with self.subTest(arguments):
                status, output, _ = self.dev(*arguments, installed="cmake ninja-build clang-tidy")
                self.assertEqual(status, 2)
                self.assertIn(text, output)


if __name__ == "__main__":
    unittest.main()
