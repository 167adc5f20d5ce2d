# Read by CTest, not by CMake: adds an entry for each test that pytest finds below TOOLS, so a new test needs no list
# and no build.  PROGRAMS is the folder of the programs.  Debian's python3, because that is whose pytest is there.
set(pytest /usr/bin/python3 -m pytest -c ${TOOLS}/pytest.ini --ctest --programs=${PROGRAMS})

function(pytest_entry name test labels)
  add_test(${name} ${pytest} "${TOOLS}/${test}")
  set_tests_properties(${name} PROPERTIES LABELS "pytest;${labels}" SKIP_RETURN_CODE 77)
  if(NOT labels MATCHES waits)
    set_tests_properties(${name} PROPERTIES PROCESSORS ${COMPUTING_SLOTS})
  endif()
  if(labels MATCHES "(^|;)(long|night_[a-z]+)(;|$)")
    set_tests_properties(${name} PROPERTIES TIMEOUT 3600)
  endif()
endfunction()

set(collect ${pytest} --collect-only -qq ${TOOLS})
execute_process(COMMAND ${collect} OUTPUT_VARIABLE found ERROR_QUIET RESULT_VARIABLE failed)
if(failed)
  # This entry fails in the same way, and shows why.
  add_test(pytest_finds_the_tests ${collect})
else()
  string(REGEX MATCH "pytest_entry\\(.*\"\\)\n" entries "${found}")
  cmake_language(EVAL CODE "${entries}")
endif()
