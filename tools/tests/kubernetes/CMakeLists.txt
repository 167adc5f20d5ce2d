holdfast_schedule_tests()

set(path PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
foreach(folder files manual operator)
  string(APPEND path :${PROJECT_SOURCE_DIR}/tools/tests/${folder})
endforeach()

foreach(case host_name founding)
  add_test(NAME kubernetes_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/one_file_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(kubernetes_${case} PROPERTIES LABELS real TIMEOUT 600 ENVIRONMENT ${path})
endforeach()

# These take root, Helm and the servers of Kubernetes, and are skipped without them.
set(service_arguments ${PROJECT_BINARY_DIR}/test/test_ledger)
foreach(name pods rollout service)
  add_test(NAME kubernetes_${name}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${${name}_arguments})
  set_tests_properties(kubernetes_${name} PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77 ENVIRONMENT ${path})
  holdfast_leave_to_night(deployment kubernetes_${name})
endforeach()
