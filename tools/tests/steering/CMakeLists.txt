holdfast_schedule_tests()

foreach(case toward changed soak refusals gate)
  add_test(NAME sim_steering_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/steering_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(sim_steering_${case} PROPERTIES
    LABELS "sim;${once}" ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
endforeach()
