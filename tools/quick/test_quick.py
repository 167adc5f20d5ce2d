"""Which unit tests ./dev quick chooses for an edit."""

import quick


def test_an_edit_gets_the_tests_of_its_folder_and_of_those_above(programs):
    tests = quick.tests_by_folder((programs.parent / "test/entries.tsv").read_text())
    chosen = quick.tests_for(["protocol/paxos/coordinator.cc"], tests)
    assert {"coordinator_test", "member_steps_test"} <= set(chosen)
    assert not {"codec_test", "store_test"} & set(chosen)
    assert "store_test" in quick.tests_for(["storage/files/log_file.h"], tests)
    assert "store_test" in quick.tests_for(["storage/tests/store_test.cc"], tests)
    assert quick.tests_for(["README.md", "storage/notes.md"], tests) == []
