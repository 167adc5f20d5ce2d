holdfast_schedule_tests()

add_test(NAME sim_guarantees
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/guarantees_test.py $<TARGET_FILE:holdfast-sim> ${CMAKE_CTEST_COMMAND}
          ${PROJECT_BINARY_DIR})
set_tests_properties(sim_guarantees PROPERTIES LABELS sim ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/lint)
