"""compatibility.md lists the public headers, and the names that they promise."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
PAGE = (ROOT / "docs/reference/compatibility.md").read_text()
LISTED = {header: re.findall(r"`(\w+)`", names)
          for header, names in re.findall(r"^\| `<holdfast/(\S+)>` \| (.*) \|$", PAGE, re.M)}
PUBLIC = ({path.name: path for path in ROOT.glob("real/api/*.h")}
          | {f"testing/{path.name}": path for path in ROOT.glob("tools/testing/*.h")})


def code_of(header):
    return re.sub(r"//.*", "", header.read_text())


def code_with_includes(header, seen):
    if header in seen:
        return ""
    seen.add(header)
    code = code_of(header)
    return code + "".join(code_with_includes(ROOT / path, seen)
                          for path in re.findall(r'#include "(.*)"', code))


def test_every_public_header_is_listed():
    assert LISTED.keys() == PUBLIC.keys()


def test_every_listed_name_is_declared():
    for header, names in LISTED.items():
        code = code_with_includes(PUBLIC[header], set())
        missing = [name for name in names if not re.search(
            rf"^(?:(?:class|struct|enum class|concept|using) {name}\b|\w.* {name}\()", code, re.M)]
        assert not missing, header


def test_every_name_that_a_header_exports_is_listed():
    for header, path in PUBLIC.items():
        assert set(re.findall(r"^using \w+::(\w+);", code_of(path), re.M)) <= set(LISTED[header])
