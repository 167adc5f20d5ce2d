holdfast_schedule_tests()

foreach(case numbers since retention last_member lines limits terminal)
  add_test(NAME input_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/input_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(input_${case} PROPERTIES
    LABELS real TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
endforeach()

holdfast_test(input_times_test PROGRAM tool_tests SOURCES times_test.cc DEPS commands LIBS rapidcheck rapidcheck_gtest)
