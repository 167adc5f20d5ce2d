"""The plug-ins of pytest that all tests below this folder use."""

pytest_plugins = ["harness.ctest_entries", "harness.fixtures"]
