#!/usr/bin/env python3
"""Links holdfast as others do: linking_test.py CASE BUILD COMPILER

installed   from an installation: by CMake and by pkg-config, from a plugin,
            and beside headers of the same names
part        as a part of another project, which is only configured
part_built  the same, built and run
plain       by CMake without a preset, which is only configured
"""

from __future__ import annotations

import ctypes
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/lint"))
from tree import Tree  # noqa: E402

STEPS_MAX = 60

# What a client links must not ask for.
OF_A_MEMBER = ("Boost", "leveldb", "fmt", "nlohmann_json", "prometheus-cpp",
               "tomlplusplus")

# A project may have headers at the paths of ours.
CLASHING = {path: f'#error "{path} of the user"\n' for path in (
    "protocol/types.h", "real/client/client.h", "log.h", "detail/client.h")}

CLIENT = r"""
#include <cstdio>
#include <holdfast/client.h>
int main(int argc, char** argv) {
  const auto client = holdfast::Client::open(argc > 1 ? argv[1] : "none");
  std::puts(client ? "opened" : client.error().c_str());
}
"""
SAID = "none: cannot be read: No such file or directory\n"

PLUGIN = r"""
#include <string>
#include <holdfast/client.h>
extern "C" const char* open_client(const char* file) {
  static std::string said;
  const auto options = holdfast::load_client_options(file);
  said = options ? "opened" : options.error();
  if (const auto client = holdfast::Client::open(file); !client && client.error() != said)
    said = "two different errors";
  return said.c_str();
}
"""

MEMBER = r"""
#include <holdfast/log.h>
#include <holdfast/member.h>
bool is_member(const holdfast::Config& config) {
  return config.self.has_value();
}
"""

SERVICE = r"""
#include <holdfast/service.h>
struct Echo {
  std::string apply(const holdfast::Command&) { return ""; }
  std::string query(std::string_view) const { return ""; }
  void save(holdfast::Sink&) const {}
  void restore(holdfast::Source&) {}
};
int main(int argc, char** argv) { return holdfast::serve<Echo>(argc, argv); }
"""

INSTALLED = """
cmake_minimum_required(VERSION 4.4)
project(user LANGUAGES CXX)
find_package(holdfast 0.1 REQUIRED COMPONENTS ${PART})
include_directories(.)
if(PART STREQUAL "client")
  add_executable(client client.cc)
  target_link_libraries(client PRIVATE holdfast::client)
  add_library(plugin MODULE plugin.cc)
  target_link_libraries(plugin PRIVATE holdfast::client)
elseif(PART STREQUAL "serve")
  add_executable(service service.cc)
  target_link_libraries(service PRIVATE holdfast::serve)
else()
  add_library(member OBJECT member.cc)
  target_link_libraries(member PRIVATE holdfast::member)
endif()
"""

PART = """
cmake_minimum_required(VERSION 4.4)
project(user LANGUAGES CXX)
include(CTest)
include_directories(.)
include(FetchContent)
FetchContent_Declare(holdfast GIT_REPOSITORY file://@REPOSITORY@
                     GIT_TAG main GIT_SHALLOW ON)
FetchContent_MakeAvailable(holdfast)
add_executable(client client.cc)
target_link_libraries(client PRIVATE holdfast::client)
add_test(NAME users COMMAND client)
if(TARGET holdfast::testing)
  add_executable(store_test EXCLUDE_FROM_ALL
                 ${holdfast_SOURCE_DIR}/tools/tests/kv/store/store_test.cc)
  target_link_libraries(store_test PRIVATE holdfast::testing)
  add_executable(service EXCLUDE_FROM_ALL service.cc)
  target_link_libraries(service PRIVATE holdfast::serve)
endif()
"""


def check(condition: object, what: str) -> None:
    if not condition:
        sys.exit(f"FAILED: {what}")


def call(*command: object, cwd: pathlib.Path | None = None,
         **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(part) for part in command], cwd=cwd,
                          env={**os.environ, **environment}, text=True,
                          capture_output=True, timeout=3000, check=False)


def run(*command: object, cwd: pathlib.Path | None = None,
        **environment: str) -> str:
    done = call(*command, cwd=cwd, **environment)
    check(done.returncode == 0, f"{command}: exit {done.returncode}\n"
                                f"{done.stdout}{done.stderr}")
    return done.stdout


def write(folder: pathlib.Path, files: dict[str, str]) -> pathlib.Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    return folder


def install(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """An installation that was moved since."""
    prefix = folder / "prefix"
    run("cmake", "--install", build, "--prefix", prefix)
    written = (build / "install_manifest.txt").read_text().splitlines()
    outside = [path for path in written if not path.startswith(f"{prefix}/")]
    check(written and not outside, f"all is below the prefix: {outside}")
    for path in ("bin/holdfast", "include/holdfast/client.h",
                 "share/holdfast/holdfast.proto",
                 "share/doc/holdfast/holdfast.proto"):
        check((prefix / path).is_file(), f"{path} is installed")
    folders = {path.name for path in (prefix / "include/holdfast").iterdir()
               if path.is_dir()}
    check(folders == {"detail", "testing"}, f"a header has one path: {folders}")
    return prefix.rename(folder / "moved")


def check_service(program: pathlib.Path) -> None:
    said = run(program, "--version")
    check(said.startswith("service with holdfast"), f"the service: {said}")


def by_cmake(prefix: pathlib.Path, compiler: str,
             folder: pathlib.Path) -> None:
    source = write(folder / "user", {
        "CMakeLists.txt": INSTALLED, "client.cc": CLIENT, "plugin.cc": PLUGIN,
        "member.cc": MEMBER, "service.cc": SERVICE, **CLASHING})

    def configure(part: str, *arguments: str) -> list[object]:
        return ["cmake", "-S", source, "-B", folder / part, "-G", "Ninja",
                f"-DPART={part}", f"-DCMAKE_PREFIX_PATH={prefix}",
                f"-DCMAKE_CXX_COMPILER={compiler}", *arguments]

    run(*configure("client", *(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
                               for name in OF_A_MEMBER)))
    run("ninja", "-C", folder / "client")
    said = run(folder / "client/client", cwd=folder)
    check(said == SAID, f"the client's answer: {said}")
    plugin = ctypes.CDLL(str(folder / "client/libplugin.so"))
    plugin.open_client.restype = ctypes.c_char_p
    said = plugin.open_client(b"none").decode() + "\n"
    check(said == SAID, f"the plugin's answer: {said}")

    run(*configure("member", "-DCMAKE_DISABLE_FIND_PACKAGE_gRPC=ON",
                   "-DCMAKE_DISABLE_FIND_PACKAGE_prometheus-cpp=ON"))
    run("ninja", "-C", folder / "member")

    run(*configure("serve"))
    run("ninja", "-C", folder / "serve")
    check_service(folder / "serve/service")

    refused = call(*configure("listener"))
    check(refused.returncode != 0 and 'no component "listener"'
          in " ".join(refused.stderr.split()),
          f"an unknown component is named: {refused}")


def by_pkg_config(prefix: pathlib.Path, compiler: str,
                  folder: pathlib.Path) -> None:
    source = write(folder / "plain", {"client.cc": CLIENT})
    path = str(prefix / "lib/pkgconfig")

    def flags(*arguments: str) -> list[str]:
        return run("pkg-config", *arguments, PKG_CONFIG_PATH=path).split()

    program = folder / "plain/client"
    run(compiler, "-std=c++20", source / "client.cc", "-o", program,
        *flags("--static", "--cflags", "--libs", "holdfast-client"))
    said = run(program, cwd=folder)
    check(said == SAID, f"the answer of a client by pkg-config: {said}")
    # by_cmake() has compiled it.
    run(compiler, *folder.glob("serve/**/service.cc.o"), "-o",
        source / "service", *flags("--libs", "holdfast-serve"))
    check_service(source / "service")
    store = pathlib.Path(__file__).resolve().parent / "kv/store/store_test.cc"
    run(compiler, "-std=c++20", "-Wall", "-Wextra", "-Werror", store,
        "-include", "holdfast/client.h", "-include", "holdfast/member.h",
        "-o", folder / "plain/store_test",
        *flags("--static", "--cflags", "--libs", "holdfast-testing"))
    run(folder / "plain/store_test", "run", "--seed", 1, cwd=folder)


def test_installed(build: pathlib.Path, compiler: str,
                   folder: pathlib.Path) -> None:
    prefix = install(build, folder)
    by_cmake(prefix, compiler, folder)
    by_pkg_config(prefix, compiler, folder)


def repository(folder: pathlib.Path) -> pathlib.Path:
    """One with the sources as they are now."""
    for path in Tree(ROOT).files:
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, folder / path)
    git = ("git", "-C", folder, "-c", "user.name=a test",
           "-c", "user.email=test@localhost")
    run("git", "init", "-q", "-b", "main", folder)
    run(*git, "add", "--all")
    run(*git, "commit", "-q", "-m", "as it is")
    return folder


def targets(build: pathlib.Path) -> set[str]:
    """All that there are, as CMake tells editors."""
    reply = build / ".cmake/api/v1/reply"
    model = json.loads(next(reply.glob("codemodel-v2-*.json")).read_text())
    return {target["name"] for target in model["configurations"][0]["targets"]}


def libraries(build: pathlib.Path, target: str) -> set[str]:
    reply = build / ".cmake/api/v1/reply"
    model = json.loads(next(reply.glob(f"target-{target}-*.json")).read_text())
    return {each["fragment"] for each in model["link"]["commandFragments"]
            if each["role"] == "libraries"}


def configure_part(compiler: str, folder: pathlib.Path) -> pathlib.Path:
    text = PART.replace("@REPOSITORY@", str(repository(folder / "origin")))
    write(folder / "user", {"CMakeLists.txt": text, "client.cc": CLIENT,
                            "service.cc": SERVICE, **CLASHING})
    build = folder / "build"
    write(build, {".cmake/api/v1/query/codemodel-v2": ""})
    launcher = shutil.which("ccache")
    # Warnings that a project asks for, and errors that it makes of them, are
    # for its own code.
    run("cmake", "-S", folder / "user", "-B", build, "-G", "Ninja",
        f"-DCMAKE_CXX_COMPILER={compiler}",
        "-DCMAKE_CXX_FLAGS=-Wuseless-cast -Wall -Wextra -Werror",
        *([f"-DCMAKE_CXX_COMPILER_LAUNCHER={launcher}"] if launcher else []))
    return build


def test_part(_: pathlib.Path, compiler: str, folder: pathlib.Path) -> None:
    build = configure_part(compiler, folder)
    planned = run("ninja", "-C", build, "-n")
    steps = int(re.findall(r"^\[\d+/(\d+)\]", planned, re.M)[-1])
    check(steps <= STEPS_MAX, f"a client takes {steps} steps")
    tests = json.loads(run("ctest", "--test-dir", build,
                           "--show-only=json-v1"))["tests"]
    names = [test["name"] for test in tests]
    check(names == ["users"], f"the project has its own tests only: {names}")
    foreign = {name for name in targets(build) if not re.match(
        r"holdfast|client$|store_test$|service$|"
        "(Experimental|Nightly|Continuous)", name)}
    check(not foreign, f"its names are its own: {foreign}")
    rules = (build / "_deps/holdfast-build/cmake_install.cmake").read_text()
    check("file(INSTALL" not in rules, "it installs nothing of ours")
    check(not list(build.rglob("CPack*")), "and packs nothing")
    check("store_test" in targets(build), "it gets holdfast::testing")

    # Boost's headers without Boost.Context leave the client.
    shutil.rmtree(build / ".cmake/api/v1/reply")
    said = run("cmake", build, "-DCMAKE_DISABLE_FIND_PACKAGE_boost_context=ON")
    check("no holdfast::member, which needs: Boost.Context" in said
          and "store_test" not in targets(build), f"it is told so: {said}")


def test_part_built(_: pathlib.Path, compiler: str,
                    folder: pathlib.Path) -> None:
    build = configure_part(compiler, folder)
    run("ninja", "-C", build, "client", "store_test", "service")
    check_service(build / "service")
    said = run(build / "client", cwd=folder)
    check(said == SAID, f"the client's answer: {said}")
    said = run(build / "store_test", "run", "--seed", 1, "--seeds", 5,
               cwd=folder)
    check("5 passed" in said, f"the example's simulation passes: {said}")


def test_plain(_: pathlib.Path, compiler: str, folder: pathlib.Path) -> None:
    def without(*packages: str) -> list[str]:
        return [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in packages]

    configure = ["cmake", "-S", ROOT, "-B", folder,
                 f"-DCMAKE_CXX_COMPILER={compiler}",
                 *without("GTest", "rapidcheck", "benchmark")]
    write(folder, {".cmake/api/v1/query/codemodel-v2": ""})
    run(*configure, "-DBUILD_TESTING=OFF")
    names = targets(folder)
    check({"holdfast", "holdfastd", "holdfast-sim", "holdfast-run"} <= names
          and not any(re.search("_test$|_fuzz$|bench|^link_", name)
                      for name in names),
          f"there are the programs, and no tests: {names}")
    commands = json.loads((folder / "compile_commands.json").read_text())
    check(all(" -O2 " in each["command"] and "-Werror" not in each["command"]
              for each in commands), "it is optimised, and warnings pass")
    beside_daemon = libraries(folder, "holdfast-run")

    refused = call(*configure, "-DBUILD_TESTING=ON", *without("fmt", "gRPC"))
    check(refused.returncode != 0 and all(
        word in refused.stderr for word in (
            "fmt", "gRPC", "GTest", "-DHOLDFAST_DAEMON=OFF")),
        f"all that is missing is named at once: {refused.stderr}")
    run(*configure, "-DHOLDFAST_DAEMON=OFF", *without("prometheus-cpp"),
        "-DCMAKE_DISABLE_FIND_PACKAGE_fmt=OFF")
    differing = beside_daemon ^ libraries(folder, "holdfast-run")
    check(not differing,
          f"the simulator links the same without the daemon: {differing}")


CASES = {"installed": test_installed, "part": test_part,
         "part_built": test_part_built, "plain": test_plain}


def main() -> None:
    case, build, compiler = sys.argv[1:]
    with tempfile.TemporaryDirectory(prefix="holdfast-linking-") as folder:
        CASES[case](pathlib.Path(build), compiler, pathlib.Path(folder))
    print(f"{case}: passed")


if __name__ == "__main__":
    main()
