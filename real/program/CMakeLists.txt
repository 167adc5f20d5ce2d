# Programs print the source hash that they were built with.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
add_custom_command(
  OUTPUT ${generated}/source_hash_value.h
  COMMAND holdfast_source_hash ${PROJECT_SOURCE_DIR} ${generated}/source_hash_value.h ${generated}/source_hash_value.d
  DEPENDS holdfast_source_hash
  DEPFILE ${generated}/source_hash_value.d
  COMMENT "Computing the source hash")
# And the commit they are of.
set(name_commit ${PROJECT_SOURCE_DIR}/tools/cmake/CommitName.cmake)
add_custom_command(
  OUTPUT ${generated}/commit_name.h
  COMMAND ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR} -D HEADER=${generated}/commit_name.h
          -D DEPFILE=${generated}/commit_name.d -P ${name_commit}
  DEPENDS ${name_commit}
  DEPFILE ${generated}/commit_name.d
  VERBATIM
  COMMENT "Naming the commit")

# What programs share.  The code that needs CLI11 is in headers, and so is compiled in a unit that has CLI11 anyway.
holdfast_layer(tool_common
  HEADERS build.h build_stamp.h child.h command_groups.h decimal.h files.h interrupt.h latency_histogram.h manual.h
    progress_line.h
  SOURCES build.cc build_stamp.cc child.cc files.cc interrupt.cc ${generated}/commit_name.h ${generated}/source_hash_value.h
  DEPS env link
  LIBS fmt::fmt $<BUILD_INTERFACE:CLI11::CLI11> tl::expected)
target_include_directories(holdfast_tool_common PRIVATE ${generated})
set_source_files_properties(build_stamp.cc PROPERTIES
  COMPILE_DEFINITIONS HOLDFAST_VERSION="${PROJECT_VERSION}" SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)

holdfast_rest_is_for_developers()

holdfast_test(tool_common_test PROGRAM tool_tests SOURCES child_test.cc files_test.cc latency_histogram_test.cc DEPS tool_common)
