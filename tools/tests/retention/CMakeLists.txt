holdfast_schedule_tests()

# What retention must not remove: with wrong clocks, and after a restore or a rescue.
set(clocks_cases one_behind two_answer unreachable)
set(restore_cases holds age rescue)
foreach(topic clocks restore)
  foreach(case IN LISTS ${topic}_cases)
    add_test(NAME ${topic}_${case}
      COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
    set_tests_properties(${topic}_${case} PROPERTIES
      LABELS real TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
  endforeach()
endforeach()
