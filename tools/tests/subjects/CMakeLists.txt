holdfast_schedule_tests()

# The list of commands that all subjects have, in docs/test/simulator.md.
set(table python3 ${CMAKE_CURRENT_SOURCE_DIR}/subjects_test.py ${PROJECT_SOURCE_DIR}/docs/test/simulator.md)
add_test(NAME subjects COMMAND ${table} log=$<TARGET_FILE:holdfast-sim> state_machine=$<TARGET_FILE:users_program>
  protocol=$<TARGET_FILE:users_program>)
add_test(NAME small_program
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/small_program_test.py $<TARGET_FILE:holdfast-run> commands)
if(TARGET holdfast_release_plug_in)
  add_test(NAME subjects_release COMMAND ${table} release=$<TARGET_FILE:holdfast-upgrades>)
  holdfast_leave_to_night(upgrades subjects_release)
endif()
get_property(tests DIRECTORY PROPERTY TESTS)
set_property(TEST ${tests} APPEND PROPERTY LABELS sim ${once})
set_property(TEST ${tests} PROPERTY ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
