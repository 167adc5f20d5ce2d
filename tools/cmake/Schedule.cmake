# When tests run, and how many at once (docs/internals/testing.md, "When checks run").

# ./dev test gives CTest six slots for each core.  A test with the label `waits` takes one, and every other takes these.
set(HOLDFAST_COMPUTING_SLOTS 4)

# Called at the top of a list that uses add_test.  Tests of real processes (label `real`) mostly wait for timers, unless
# they name their PROCESSORS or are long.
macro(holdfast_schedule_tests)
  cmake_language(DEFER CALL holdfast_give_tests_their_slots)
endmacro()

function(holdfast_give_tests_their_slots)
  get_property(tests DIRECTORY PROPERTY TESTS)
  foreach(test IN LISTS tests)
    get_test_property(${test} LABELS labels)
    get_test_property(${test} PROCESSORS slots)
    if(slots)
      continue()
    elseif(real IN_LIST labels AND NOT long IN_LIST labels)
      set_property(TEST ${test} APPEND PROPERTY LABELS waits)
    else()
      set_property(TEST ${test} PROPERTY PROCESSORS ${HOLDFAST_COMPUTING_SLOTS})
    endif()
  endforeach()
endfunction()

# holdfast_leave_to_night(<job> <test>...): ./dev test leaves these out, and the job of tools/night/jobs.py runs them.
function(holdfast_leave_to_night job)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS night_${job})
  set_property(TEST ${ARGN} PROPERTY PROCESSORS ${HOLDFAST_COMPUTING_SLOTS})
endfunction()

# The target `everyday` is what ./dev test builds: `all` without the code of the previous release.
function(holdfast_add_everyday_target)
  add_custom_target(everyday)
  set(folders ${PROJECT_SOURCE_DIR})
  while(folders)
    list(POP_FRONT folders folder)
    get_property(below DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
    list(APPEND folders ${below})
    get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
    list(FILTER targets EXCLUDE REGEX "^(everyday|holdfast-upgrades|holdfast_release_.*)$")
    foreach(target IN LISTS targets)
      get_target_property(type ${target} TYPE)
      get_target_property(excluded ${target} EXCLUDE_FROM_ALL)
      if(NOT excluded AND NOT type STREQUAL INTERFACE_LIBRARY)
        add_dependencies(everyday ${target})
      endif()
    endforeach()
  endwhile()
endfunction()
