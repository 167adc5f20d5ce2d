# A member's records in LevelDB or in memory, and the programs' ways to inspect and rescue them.
holdfast_layer(storage
  HEADERS damage_note.h database.h durable_store.h file_scrub.h file_watch.h inspect.h inspect_report.h
          key_format.h learned_mark.h
    leveldb_store.h memory_store.h
    learned_state.h note_keeper.h old_records.h record_check.h record_cursor.h run_packer.h start_scan.h rescue.h restorer.h survivor.h
    checkpoint.h repair/crashed_state.h repair/held_database.h repair/table_repair.h
    known_state.h repair/damaged_survivor.h repair/findings.h repair/rebuild.h repair/repairing_store.h
    repair/replacement.h repair/salvage.h repair/sequence_spans.h repair/version_merge.h
  SOURCES
    # The stores.
    damage_note.cc database.cc durable_store.cc file_scrub.cc file_watch.cc key_format.cc learned_mark.cc leveldb_store.cc
    memory_store.cc checkpoint.cc known_state.cc learned_state.cc
    note_keeper.cc record_check.cc record_cursor.cc run_packer.cc start_scan.cc
    # Work on the directory of a stopped member.
    NEXT_UNIT inspect.cc inspect_report.cc rescue.cc restorer.cc survivor.cc
    # Work on a damaged directory.
    NEXT_UNIT repair/damaged_survivor.cc repair/findings.cc repair/rebuild.cc repair/repairing_store.cc
    repair/crashed_state.cc repair/table_repair.cc repair/replacement.cc repair/salvage.cc repair/version_merge.cc
  DEPS protocol codec storage_files
  LIBS leveldb::leveldb fmt::fmt nlohmann_json::nlohmann_json)

holdfast_rest_is_for_developers()

holdfast_test(storage_format_test PROGRAM storage_tests
  SOURCES tests/key_format_test.cc tests/log_file_test.cc tests/log_sectors_test.cc memory_file_fixture.h tests/env_test.cc
    tests/table_block_test.cc
  DEPS storage LIBS rapidcheck rapidcheck_gtest)
holdfast_test(leveldb_store_test PROGRAM storage_tests
  SOURCES tests/learned_mark_test.cc tests/leveldb_store_test.cc DEPS storage)
holdfast_test(store_test PROGRAM storage_tests
  SOURCES store_conformance.h test_old_records.h tests/runs_test.cc tests/store_test.cc
  DEPS storage LIBS rapidcheck rapidcheck_gtest)
holdfast_test(inspect_test PROGRAM storage_tests SOURCES tests/inspect_test.cc DEPS storage)
holdfast_test(rescue_test PROGRAM storage_tests SOURCES tests/rescue_test.cc DEPS storage)

holdfast_fuzz(salvage_fuzz SOURCE repair/salvage_fuzz.cc DEPS storage)

holdfast_benchmark(store_bench.cc)
