# Tests that are written in C++: those of GoogleTest, and the entry points of fuzzing.

# The headers that every test includes, parsed once: a quarter of what a small test takes to compile.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/link/test_headers.cc CONTENT "")
add_library(holdfast_test_headers OBJECT ${PROJECT_BINARY_DIR}/link/test_headers.cc)
target_link_libraries(holdfast_test_headers PRIVATE holdfast_warnings GTest::gmock)
target_compile_options(holdfast_test_headers PRIVATE -Og)
target_precompile_headers(holdfast_test_headers PRIVATE <gmock/gmock.h> <gtest/gtest.h>)

function(holdfast_compile_as_test target)
  target_link_libraries(${target} PRIVATE holdfast_warnings GTest::gmock)
  # Half of a build is the machine code of tests, and an optimiser has nothing to gain there.
  target_compile_options(${target} PRIVATE -Og)
  target_precompile_headers(${target} REUSE_FROM holdfast_test_headers)
endfunction()

# The main() of all programs.  It reads test/entries.tsv, which has a line for each source of a test: the name of the
# test, its program, and the path from the root.
add_library(holdfast_test_main OBJECT ${PROJECT_SOURCE_DIR}/tools/unit_tests/test_main.cc)
holdfast_compile_as_test(holdfast_test_main)
target_compile_definitions(holdfast_test_main PRIVATE HOLDFAST_TEST_ENTRIES="${PROJECT_BINARY_DIR}/test/entries.tsv")
file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/test/entries.tsv
  CONTENT "$<JOIN:$<TARGET_PROPERTY:holdfast_test_main,HOLDFAST_ENTRIES>,\n>\n")

# What the night runs under sanitizers (./dev test --sanitized): the tests of what parses bytes, switches stacks, or
# has files, sockets and threads.  All tests would take an hour so.
function(holdfast_sanitize_at_night name)
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE folder)
  if(NOT folder MATCHES "^(protocol/(fiber|codec|text|link|client)|storage|real/(wire|trace|ports|client))$")
    return()
  endif()
  if(NOT TARGET sanitized_tests)
    add_custom_target(sanitized_tests)
  endif()
  add_dependencies(sanitized_tests ${name})
  set_property(TEST ${name} APPEND PROPERTY LABELS sanitized)
endfunction()

# holdfast_test(<name> PROGRAM <program> [UNIT <unit>] SOURCES <file>... DEPS <layer>... [LIBS <lib>...])
#
# A CTest entry and a target <name>, which run and build test/<name>.  That is a link to test/<program>, which under
# this name runs only the cases that SOURCES define.  A header that defines cases must therefore be among them.
#
# The sources of a program are compiled as one file for each UNIT, because the templates of GoogleTest and RapidCheck
# cost more than the lines of a test.  A unit should have at most about 3,500 lines.
function(holdfast_test name)
  cmake_parse_arguments(ARG "" "PROGRAM;UNIT" "SOURCES;DEPS;LIBS" ${ARGN})
  if(NOT ARG_PROGRAM OR NOT ARG_SOURCES OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "holdfast_test(${name}) needs PROGRAM and SOURCES: see tools/cmake/UnitTests.cmake")
  endif()
  if(NOT ARG_UNIT)
    set(ARG_UNIT ${ARG_PROGRAM})
  endif()
  set(folder ${PROJECT_BINARY_DIR}/test)
  if(NOT TARGET ${ARG_PROGRAM})
    add_executable(${ARG_PROGRAM})
    holdfast_compile_as_test(${ARG_PROGRAM})
    target_link_libraries(${ARG_PROGRAM} PRIVATE holdfast_test_main)
    set_target_properties(${ARG_PROGRAM} PROPERTIES
      UNITY_BUILD ON UNITY_BUILD_MODE GROUP RUNTIME_OUTPUT_DIRECTORY ${folder})
  endif()
  list(TRANSFORM ARG_DEPS PREPEND holdfast::)
  target_link_libraries(${ARG_PROGRAM} PRIVATE ${ARG_DEPS} ${ARG_LIBS})
  foreach(source IN LISTS ARG_SOURCES)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    target_sources(${ARG_PROGRAM} PRIVATE ${source})
    set_source_files_properties(${source} TARGET_DIRECTORY ${ARG_PROGRAM} PROPERTIES UNITY_GROUP ${ARG_UNIT})
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_property(TARGET holdfast_test_main APPEND PROPERTY HOLDFAST_ENTRIES "${name}\t${ARG_PROGRAM}\t${source}")
  endforeach()
  add_custom_command(OUTPUT ${folder}/${name}
    COMMAND ${CMAKE_COMMAND} -E create_symlink ${ARG_PROGRAM} ${folder}/${name}
    DEPENDS ${ARG_PROGRAM}
    COMMENT "Linking test/${name} to ${ARG_PROGRAM}")
  add_custom_target(${name} ALL DEPENDS ${folder}/${name})
  add_test(NAME ${name} COMMAND ${folder}/${name})
  set_tests_properties(${name} PROPERTIES PROCESSORS ${HOLDFAST_COMPUTING_SLOTS})
  holdfast_sanitize_at_night(${name})
endfunction()

# holdfast_long_test(<name> <entry>)
# The suites *Long of the test <name> run in a CTest entry of their own, labelled long, and are left
# out of the test's other one.
function(holdfast_long_test name entry)
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "GTEST_FILTER=-*Long.*")
  add_test(NAME ${entry} COMMAND ${PROJECT_BINARY_DIR}/test/${name} --gtest_filter=*Long.*)
  set_tests_properties(${entry} PROPERTIES LABELS long TIMEOUT 3600 PROCESSORS ${HOLDFAST_COMPUTING_SLOTS})
endfunction()

# holdfast_leave_cases_to_night(<job> <name> <case>...)
# These cases of the test <name> run in the entry <name>.night, which ./dev test leaves to that job of the night.
function(holdfast_leave_cases_to_night job name)
  list(JOIN ARGN ":" cases)
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "GTEST_FILTER=-${cases}")
  add_test(NAME ${name}.night COMMAND ${PROJECT_BINARY_DIR}/test/${name} --gtest_filter=${cases})
  holdfast_leave_to_night(${job} ${name}.night)
endfunction()

# holdfast_fuzz(<name> SOURCE <cc> DEPS <layer>... [LIBS <lib>...])
# The entry point of a fuzzing engine.  A test runs the files of tools/fuzz/corpus/<name>, and mutations of
# them that are the same each time; in the preset fuzz it is a program of libFuzzer (./dev fuzz).
option(HOLDFAST_FUZZ "Link entry points of fuzzing with libFuzzer" OFF)
function(holdfast_fuzz name)
  cmake_parse_arguments(ARG "" "SOURCE" "DEPS;LIBS" ${ARGN})
  add_executable(${name} ${ARG_SOURCE})
  foreach(dep IN LISTS ARG_DEPS)
    target_link_libraries(${name} PRIVATE holdfast::${dep})
  endforeach()
  target_link_libraries(${name} PRIVATE holdfast_warnings ${ARG_LIBS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/fuzz)
  if(HOLDFAST_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    target_link_libraries(${name} PRIVATE holdfast_mutate_main)
    add_test(NAME ${name} COMMAND ${name} ${PROJECT_SOURCE_DIR}/tools/fuzz/corpus/${name} 100000)
    set_tests_properties(${name} PROPERTIES PROCESSORS ${HOLDFAST_COMPUTING_SLOTS})
    holdfast_sanitize_at_night(${name})
  endif()
endfunction()
