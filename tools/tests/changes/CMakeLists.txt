holdfast_schedule_tests()

foreach(case moves moves_with_roles fallback client_ports_closed given_id newcomers ids cancelled)
  add_test(NAME changes_${case}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/changes_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(changes_${case} PROPERTIES
    LABELS real TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
endforeach()
