# Other people's code as protocols and programs (docs/test/libraries.md), built as users build theirs.

# library_tests(<source> LIBS <library>... CASES <case of libraries_test.py>...)
function(library_tests source)
  cmake_parse_arguments(ARG "" "" "LIBS;CASES" ${ARGN})
  cmake_path(GET source STEM name)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE holdfast_warnings ${ARG_LIBS})
  target_compile_options(${name} PRIVATE -O1)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
  foreach(case IN LISTS ARG_CASES)
    add_test(NAME libraries_${case}
      COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/libraries_test.py $<TARGET_FILE:${name}> ${case})
    set_tests_properties(libraries_${case} PROPERTIES LABELS sim
      ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/manual)
  endforeach()
endfunction()

# A Program needs the C library's malloc, and a sanitizer reports C-raft's crash in its own way.
if(CMAKE_EXE_LINKER_FLAGS MATCHES "sanitize")
  return()
endif()
set(examples ${PROJECT_SOURCE_DIR}/tools/examples)

# The example is written for version 0.15, and the test expects the bugs of that version.
find_library(HOLDFAST_C_RAFT libraft.a)
cmake_path(REPLACE_FILENAME HOLDFAST_C_RAFT pkgconfig/raft.pc OUTPUT_VARIABLE description)
if(HOLDFAST_C_RAFT AND EXISTS ${description})
  file(STRINGS ${description} version REGEX "^Version: +0\\.15\\.")
  if(version)
    library_tests(${examples}/c_raft/c_raft.cc LIBS holdfast::testing ${HOLDFAST_C_RAFT} CASES c_raft)
  endif()
endif()

if(NOT HOLDFAST_HAS_PROGRAM)
  return()
endif()
library_tests(linux_calls.cc LIBS holdfast::program CASES like_linux)
library_tests(misdeeds.cc LIBS holdfast::program CASES refusals crashes idle)
library_tests(${examples}/list_server/list_server.cc LIBS holdfast::program CASES server commands)
library_tests(${examples}/stores/leveldb_store.cc LIBS holdfast::program leveldb::leveldb CASES leveldb)
find_library(HOLDFAST_SQLITE sqlite3)
if(HOLDFAST_SQLITE)
  library_tests(${examples}/stores/sqlite_store.cc LIBS holdfast::program ${HOLDFAST_SQLITE} CASES sqlite)
endif()
find_library(HOLDFAST_ROCKSDB rocksdb)
if(HOLDFAST_ROCKSDB)
  library_tests(${examples}/stores/rocksdb_store.cc LIBS holdfast::program ${HOLDFAST_ROCKSDB} CASES rocksdb)
endif()
