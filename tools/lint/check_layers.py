"""Who may include whom (docs/internals/architecture.md, "Layers")."""

import re

from tree import Finding

# A folder without an entry of its own belongs to the layer of the folder above it.
MODEL = "protocol/model"
_PROTOCOL = ["protocol/env", "protocol/fiber", MODEL, "protocol/codec", "protocol"]
LINK, CLIENT, SERVER = "protocol/link", "protocol/client", "protocol/server"
TEXT, SERVICE = "protocol/text", "protocol/service"

# Layer -> the layers its files may include besides its own.
ALLOWED = {
    "protocol/env": [],
    "protocol/fiber": ["protocol/env"],
    MODEL: ["protocol/env"],
    "protocol/codec": ["protocol/env", MODEL],
    "protocol": ["protocol/env", "protocol/fiber", MODEL, "protocol/codec"],
    TEXT: ["protocol/env"],
    LINK: ["protocol/env"],
    CLIENT: ["protocol/env", MODEL, LINK],
    SERVICE: [*_PROTOCOL, LINK, CLIENT],
    SERVER: [*_PROTOCOL, LINK, CLIENT, SERVICE],
    "storage": ["protocol/env", MODEL, "protocol/codec"],
    "sim": ["protocol/env", "protocol/fiber", LINK],
    "sim/explore": ["protocol/env"],
    "properties": ["protocol/env", MODEL],
    "scenarios": [*_PROTOCOL, LINK, CLIENT, SERVER, "storage", "sim", "sim/explore", "properties"],
    "scenarios/subjects": [*_PROTOCOL, LINK, CLIENT, SERVER, "storage", "sim", "sim/explore", "properties", "scenarios"],
    "real/wire": ["protocol/env"],
    "real/program": ["protocol/env", "real/wire"],
    "real/trace": ["protocol/env", "real/wire"],
    "real/ports": ["protocol/env", "real/wire", "real/trace"],
    "real/client": ["protocol/env", MODEL, "real/wire", "real/ports"],
    "real/config": ["protocol/env", MODEL, "protocol", "real/ports", "real/client"],
    "real/disk": ["protocol/env", MODEL, "storage", "real/wire", "real/ports", "real/client", "real/config", SERVER],
    "real/record": ["protocol/env", MODEL, "protocol/codec", "protocol", "real/wire", "real/trace", "real/ports", "real/client",
                    "real/config", SERVER],
    "real/member": [*_PROTOCOL, "storage", "real/wire", "real/trace", "real/ports", "real/client", "real/config", "real/disk",
                    "real/record", SERVER],
    "real/endpoints": ["protocol/env", "protocol", "real/wire", "real/ports", "real/client", "real/config", "real/disk",
                     SERVER, "real/record"],
    "real/endpoints/grpc": ["protocol/env", "real/wire", "real/ports", "real/client", "real/config", "real/endpoints", SERVER],
    "real/backup": [*_PROTOCOL, "storage", "real/wire", "real/ports", "real/client", "real/config",
                    "real/disk", "real/member", SERVER],
    "real/daemon": ["protocol/env", MODEL, "protocol", "real/wire", "real/trace", "real/ports", "real/client", "real/config", "real/disk",
                    "real/record", "real/member", "real/endpoints", SERVER],
    # What programs of others include.
    "real/api": [SERVICE, "protocol/fiber", "protocol", "real/client", "real/config", "real/member"],
}
# The programs that users deploy know nothing of the simulator.
_PRODUCT = [room for room in ALLOWED if room.startswith(("protocol", "storage", "real/"))]
ALLOWED |= {"real/cli": list(_PRODUCT), "real/holdfastd": list(_PRODUCT)}

# All of real/ stands on the ports of connections, and what knows clients on their protocol.
for _room, _inner in ALLOWED.items():
    if _room.startswith("real/"):
        _inner += [LINK, CLIENT] if "real/client" in [_room, *_inner] else [LINK]
    if LINK in [_room, *_inner]:
        _inner.append(TEXT)
    if SERVER in _inner:
        _inner.append(SERVICE)

# Rooms of programs: each may include all of the above, and of the others:
PROGRAMS = {
    "tools/holdfast-sim/base": [],
    "tools/holdfast-sim/picture": ["tools/holdfast-sim/base"],
    "tools/holdfast-sim/explore": ["tools/holdfast-sim/base", "tools/holdfast-sim/picture"],
    "tools/holdfast-sim/explain": ["tools/holdfast-sim/base", "tools/holdfast-sim/picture",
                                   "tools/holdfast-sim/explore"],
    "tools/holdfast-sim/run": ["tools/holdfast-sim/base", "tools/holdfast-sim/explain"],
    "tools/holdfast-sim/farm": ["tools/holdfast-sim/base", "tools/holdfast-sim/explain",
                                "tools/holdfast-sim/run"],
}
PROGRAMS["tools/holdfast-sim"] = list(PROGRAMS)
PROGRAMS["tools/holdfast-sim/upgrades"] = list(PROGRAMS)
PROGRAMS["tools/testing"] = list(PROGRAMS)
PROGRAMS["tools/holdfast-sim/programs"] = list(PROGRAMS)
ALLOWED |= {room: [*ALLOWED, *theirs] for room, theirs in PROGRAMS.items()}
# Benchmarks, tests, examples.
ALLOWED["tools"] = list(ALLOWED)

# Layer -> what it may include from outside: beginnings of the names of headers.  The standard library
# is open to all; a layer that is not listed may include anything.
_POSIX = ["sys/", "unistd.h", "fcntl.h", "dlfcn.h", "errno.h"]
EXTERNAL = {
    "protocol/env": ["xxhash.h"],
    "protocol/fiber": ["boost/context/", "sanitizer/", "cxxabi.h", "xmmintrin.h", *_POSIX],
    MODEL: ["tl/"],
    "protocol": ["tl/"],
    "protocol/codec": ["tl/", "google/protobuf/"],
    TEXT: ["tl/"],
    LINK: ["tl/"],
    CLIENT: ["tl/", "google/protobuf/"],
    SERVICE: ["tl/"],
    SERVER: ["tl/"],
    "storage": ["tl/", "leveldb/", "fmt/", "nlohmann/", *_POSIX],
    "sim": ["tl/", "leveldb/", "fmt/", *_POSIX],
    "sim/explore": ["fmt/", "boost/unordered/", "sys/mman.h"],
    "properties": ["fmt/"],
    "real/wire": ["tl/", "openssl/", *_POSIX, "netdb.h", "netinet/"],
    "real/trace": ["tl/", *_POSIX],
    "real/ports": ["tl/", "boost/asio/", "boost/beast/", "openssl/", *_POSIX, "pthread.h", "stdlib.h", "netinet/"],
}
TEST_LIBRARIES = ("gtest/", "gmock/", "rapidcheck")


def _layer_of(path):
    """The innermost layer that `path` is in, or None."""
    return max((l for l in ALLOWED if path.startswith(l + "/")), key=len, default=None)


def test_headers(tree):
    """Headers that only tests include, directly or through each other: suites, fixtures, generators."""
    included = {name[1:-1] for source in tree.sources for _, name in source.includes}
    product = {s.path for s in tree.sources if not s.path.endswith(".h") and not _is_test(s.path)}
    product |= {s.path for s in tree.sources if s.path.endswith(".h") and s.path not in included}
    queue = list(product)
    while queue:
        for _, name in tree.source(queue.pop()).includes:
            header = name[1:-1]
            if header in tree.files and header not in product and not _is_test(header):
                product.add(header)
                queue.append(header)
    return {s.path for s in tree.sources if s.path.endswith(".h")} - product


def _is_test(path):
    return re.search(r"(?:^|[/_])(?:test|fuzz|bench|conformance|fixture|arbitrary)(?:[/_.]|$)", path) is not None


def _internal(source, own, theirs, line, header):
    if theirs is None:
        if own.startswith(("tools", "real/program")) and "/" not in header:
            return  # generated by the build
        yield Finding(source.path, line, "include-path",
                      f'"{header}" is not a path from the root into a layer; write it like '
                      '"protocol/env/clock.h", and the header of a library in <>')
    elif theirs != own and theirs not in ALLOWED[own]:
        may = ", ".join(ALLOWED[own]) or "nothing but the standard library"
        yield Finding(source.path, line, "layer",
                      f'{own}/ may not include {theirs}/ ("{header}"); it may include {may}. '
                      "Move the code, or put what is needed behind an interface further in")
    elif header.endswith("_bench.h") and not re.search(r"_bench\.(?:cc|h)$|^tools/bench/", source.path):
        yield Finding(source.path, line, "layer",
                      f'"{header}" is for benchmarks and this is none: what it switches off, a run needs')
    elif _is_test(header) and not (_is_test(source.path) or own.startswith("tools")):
        yield Finding(source.path, line, "layer",
                      f'"{header}" is test code and this is not; move what is needed out of it')


def _external(source, own, line, header, for_tests):
    is_standard = all(c.islower() or c.isdigit() or c == "_" for c in header)
    if is_standard:
        return
    if header.startswith(TEST_LIBRARIES):
        if not for_tests and own not in ("scenarios", "scenarios/subjects", "tools", "tools/testing"):
            yield Finding(source.path, line, "layer",
                          f"<{header}> is for tests; this file is part of the product")
        return
    if own in EXTERNAL and not for_tests and not header.startswith(tuple(EXTERNAL[own])):
        may = ", ".join(EXTERNAL[own]) or "none"
        yield Finding(source.path, line, "layer",
                      f"{own}/ may not include <{header}>; from outside it may include: {may}")


def check(tree):
    tests_only = test_headers(tree)
    for source in tree.sources:
        own = _layer_of(source.path)
        if own is None:
            yield Finding(source.path, 1, "layer",
                          "this folder is in no layer; move the file, or add the layer to "
                          "tools/lint/check_layers.py and docs/internals/architecture.md with an ADR")
            continue
        for line, name in source.includes:
            header = name[1:-1]
            if name[0] == '"':
                yield from _internal(source, own, _layer_of(header), line, header)
            else:
                for_tests = _is_test(source.path) or source.path in tests_only
                yield from _external(source, own, line, header, for_tests)
