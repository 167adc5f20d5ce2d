# The table of subjects and commands in docs/test/simulator.md.
get_property(releases GLOBAL PROPERTY HOLDFAST_RELEASES_BUILT)
set(subjects "log=holdfast-sim" "state_machine=users_program" "protocol=users_program")
if(releases)
  list(APPEND subjects "release=holdfast-upgrades")
endif()
list(TRANSFORM subjects REPLACE "=(.+)" "=$<TARGET_FILE:\\1>")
add_test(NAME subjects
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/subjects_test.py ${PROJECT_SOURCE_DIR}/docs/test/simulator.md ${subjects})
add_test(NAME small_program
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/small_program_test.py $<TARGET_FILE:holdfast-run> commands)
set_tests_properties(subjects small_program PROPERTIES
  LABELS "sim;${once}" ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
