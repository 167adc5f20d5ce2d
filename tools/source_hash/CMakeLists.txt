# The program that computes the source hash during the build.
add_executable(holdfast_source_hash main.cc tokens.cc tokens.h)
target_link_libraries(holdfast_source_hash PRIVATE holdfast::env holdfast_warnings)
set_target_properties(holdfast_source_hash PROPERTIES OUTPUT_NAME source_hash)
holdfast_include_parsed(holdfast_source_hash common)

holdfast_rest_is_for_developers()
holdfast_schedule_tests()

holdfast_test(source_tokens_test PROGRAM tool_tests SOURCES tokens.cc tokens_test.cc DEPS env)
add_test(NAME source_hash
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/source_hash_test.py $<TARGET_FILE:holdfast_source_hash>)
