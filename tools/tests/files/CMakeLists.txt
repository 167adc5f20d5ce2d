foreach(case pasted unusual_founders edited_list all_replaced stale_founders grown renewed restored refusals scheduled)
  add_test(NAME files_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/files_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(files_${case} PROPERTIES LABELS real TIMEOUT 600
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/manual)
endforeach()
