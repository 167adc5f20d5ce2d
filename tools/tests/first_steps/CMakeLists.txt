holdfast_schedule_tests()

# What a newcomer types first: the README, and the tutorial of the simulator.
add_executable(readme_program readme_program.cc)
target_link_libraries(readme_program PRIVATE holdfast::client holdfast_warnings)
set_target_properties(readme_program PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)

foreach(case first_simulation first_simulation_fixed readme)
  add_test(NAME ${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/first_steps_test.py ${PROJECT_BINARY_DIR} ${case})
  set_tests_properties(${case} PROPERTIES LABELS "sim;${once}" TIMEOUT 600
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/manual)
endforeach()
holdfast_leave_to_night(installed first_simulation_fixed)
