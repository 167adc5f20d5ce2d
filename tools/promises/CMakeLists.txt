holdfast_schedule_tests()

# All that earlier releases offered is still there (docs/reference/compatibility.md).  Debian's python3, because that is
# whose protobuf is there.
set(topics changed commands configuration exit_codes format3 format4 python running simulator sources)
# A Program needs the C library's malloc.
if(HOLDFAST_HAS_PROGRAM AND NOT CMAKE_EXE_LINKER_FLAGS MATCHES "sanitize")
  list(APPEND topics exec)
endif()
foreach(topic ${topics})
  add_test(NAME promises_${topic}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/promises_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${topic})
  set_tests_properties(promises_${topic} PROPERTIES LABELS real TIMEOUT 600)
endforeach()

add_test(NAME promises_lists COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/lists_test.py)

add_test(NAME promises_stored
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/stored_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(promises_stored PROPERTIES LABELS real TIMEOUT 600)

add_test(NAME promises_replayed
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/replayed_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(promises_replayed PROPERTIES LABELS sim)

add_test(NAME promises_differences
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/differences_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(promises_differences PROPERTIES LABELS real TIMEOUT 600)

if(HOLDFAST_HAS_PROGRAM)
  add_test(NAME promises_headers
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/headers_test.py ${PROJECT_BINARY_DIR}/api/include ${CMAKE_CXX_COMPILER})
endif()

# Compiled as people compile theirs, so without sanitizers.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  add_test(NAME promises_programs
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(promises_programs PROPERTIES LABELS real TIMEOUT 600)
  holdfast_leave_to_night(installed promises_programs)
endif()
