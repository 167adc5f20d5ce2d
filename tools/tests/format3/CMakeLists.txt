holdfast_schedule_tests()

foreach(case roles roles_without_tls swapped running_copy older_copy_moved damage backups)
  add_test(NAME format3_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/format3_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set(tests ${PROJECT_SOURCE_DIR}/tools/tests)
  set_tests_properties(format3_${case} PROPERTIES LABELS real TIMEOUT 600
    ENVIRONMENT PYTHONPATH=${tests}:${tests}/manual:${tests}/files)
endforeach()
