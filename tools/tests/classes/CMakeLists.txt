holdfast_schedule_tests()

# Services as plain classes, in the simulator and in the model checker.
holdfast_test(classes_test PROGRAM testing_tests
  SOURCES hidden_bugs_test.cc leases_test.cc library_test.cc releases_test.cc replicator_test.cc unusual_logs_test.cc
    users_bugs_test.cc
  DEPS sim_own)
set_tests_properties(classes_test PROPERTIES LABELS sim TIMEOUT 900)
holdfast_leave_cases_to_night(tools classes_test All/UsersBug.*/0 Releases.*)

# The tests of the examples, built as users build theirs.
foreach(example tickets kv queue)
  add_executable(${example}_test ${PROJECT_SOURCE_DIR}/tools/examples/${example}/${example}_test.cc)
  target_link_libraries(${example}_test PRIVATE holdfast::testing holdfast_warnings)
  set_target_properties(${example}_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
  add_test(NAME example_${example} COMMAND ${example}_test run --seed 1 --seeds 20)
  set_tests_properties(example_${example} PROPERTIES LABELS "sim;${once}" TIMEOUT 900)
endforeach()
add_test(NAME example_tickets_explored COMMAND tickets_test explore tickets)
set_tests_properties(example_tickets_explored PROPERTIES LABELS "sim;${once}" TIMEOUT 900)
