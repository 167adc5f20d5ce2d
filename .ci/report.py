"""Ends a run of CI: report.py CTEST_XML FAILED_STEP...

Prints the ten slowest tests, and how many tests passed and failed.  A skipped test counts as
failed, and so does a step that failed without a failed test.
"""

import pathlib
import sys
import xml.etree.ElementTree


def main(results: pathlib.Path, failed_steps: list[str]) -> int:
    cases = list(xml.etree.ElementTree.parse(results).iter("testcase")) if results.exists() else []
    print("ci: the slowest tests, by wall time")
    for case in sorted(cases, key=lambda case: -float(case.attrib["time"]))[:10]:
        print(f"  {float(case.attrib['time']):6.0f} s  {case.attrib['name']}")
    broken = [case.attrib["name"] for case in cases if case.get("status") != "run"]
    failed = broken + [step for step in failed_steps if step != "test" or not broken]
    for name in failed:
        print(f"ci: failed: {name}")
    print(f"{len(cases) - len(broken)} passed, {len(failed)} failed")
    return 0 if cases and not failed else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]), sys.argv[2:]))
