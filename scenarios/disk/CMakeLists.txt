# What production has between LevelDB and its files, on files that lose power.
holdfast_test(leveldb_test PROGRAM world_tests SOURCES leveldb_fixture.h leveldb_test.cc DEPS sim_disk storage)
holdfast_test(crash_matrix_test PROGRAM world_tests
  SOURCES crash_matrix_test.cc leveldb_fixture.h DEPS sim_disk storage)
holdfast_test(damage_test PROGRAM world_tests SOURCES damage_test.cc DEPS sim_disk storage)
holdfast_test(repair_test PROGRAM world_tests SOURCES repair_test.cc DEPS sim_disk storage)
holdfast_test(store_batch_test PROGRAM world_tests SOURCES store_batch_test.cc store_machine.h DEPS sim_disk storage)
holdfast_test(older_release_test PROGRAM world_tests
  SOURCES older_release_test.cc store_machine.h DEPS sim_disk storage)
target_compile_definitions(world_tests PRIVATE HOLDFAST_STORED_DIR="${PROJECT_SOURCE_DIR}/tools/tests/stored"
  HOLDFAST_SCRATCH_DIR="${CMAKE_CURRENT_BINARY_DIR}/older_release")
holdfast_test(file_env_test PROGRAM world_tests
  SOURCES file_env_test.cc DEPS sim_disk storage LIBS rapidcheck rapidcheck_gtest)

holdfast_benchmark(leveldb_bench.cc)
