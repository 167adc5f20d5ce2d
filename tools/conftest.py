"""The servers and the plug-ins of pytest that all tests below this folder use."""

import unpacked

unpacked.add_to_path()

pytest_plugins = ["harness.ctest_entries", "harness.fixtures"]
