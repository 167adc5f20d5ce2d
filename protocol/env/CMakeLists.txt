holdfast_layer(env
  HEADERS amount.h at_scope_end.h byte_set.h check.h clock.h disk.h files.h hash.h lowered_limits.h namespaces.h non_voter_network.h network.h node_id.h process.h random.h state_hash.h time.h tracer.h
  SOURCES check.cc hash.cc NEXT_UNIT wide_hash.cc)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set_source_files_properties(wide_hash.cc PROPERTIES COMPILE_OPTIONS -mavx2 SKIP_PRECOMPILE_HEADERS ON)
endif()

holdfast_rest_is_for_developers()

# For tests only: the suite every implementation of the ports must pass.
add_library(holdfast_env_conformance INTERFACE)
add_library(holdfast::env_conformance ALIAS holdfast_env_conformance)
target_sources(holdfast_env_conformance INTERFACE
  FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}
  FILES conformance/harness.h conformance/port_conformance.h conformance/scripted_node.h)
target_link_libraries(holdfast_env_conformance INTERFACE holdfast::env GTest::gmock)

holdfast_test(env_test PROGRAM base_tests
  SOURCES at_scope_end_test.cc check_test.cc hash_test.cc random_test.cc time_test.cc
  DEPS env
  LIBS rapidcheck rapidcheck_gtest)
holdfast_test(env_conformance_test PROGRAM base_tests
  SOURCES conformance/port_conformance.h conformance/toy_world_test.cc
  DEPS env env_conformance)
