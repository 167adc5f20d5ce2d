holdfast_schedule_tests()

foreach(case first_cluster refusals chosen_ports local_steps pipes completions)
  add_test(NAME operator_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/daily_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(operator_${case} PROPERTIES LABELS real TIMEOUT 600
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/manual)
endforeach()

# Debian's python3, because that is whose YAML is there.
add_test(NAME operator_monitoring
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(operator_monitoring PROPERTIES
  LABELS "real;${once}" TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)

# All but the last take root, and are skipped without it.
add_test(NAME operator_day2
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/day2_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} manual)
add_test(NAME operator_takeover
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/day2_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} takeover)
add_test(NAME operator_container
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/container_test.py ${PROJECT_BINARY_DIR})
add_test(NAME operator_lintian
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/lintian_test.py ${PROJECT_BINARY_DIR})
set(deployment operator_day2 operator_takeover operator_container operator_lintian)
set_tests_properties(${deployment} PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/manual)
holdfast_leave_to_night(deployment ${deployment})

add_library(clock_ahead MODULE clock_ahead.cc)
target_link_libraries(clock_ahead PRIVATE holdfast_warnings)
target_compile_options(clock_ahead PRIVATE -fno-sanitize=all)
target_link_options(clock_ahead PRIVATE -fno-sanitize=all)
set_target_properties(clock_ahead PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)

# Debian's python3, because that is whose gRPC is there.
set(access_cases roles tls_change behind_nat no_redirects)
set(retention_cases times size_and_holds age_and_clocks)
foreach(topic access retention)
  foreach(case IN LISTS ${topic}_cases)
    add_test(NAME ${topic}_${case}
      COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
    set_tests_properties(${topic}_${case} PROPERTIES
      LABELS real TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
  endforeach()
endforeach()
holdfast_leave_to_night(operations operator_monitoring access_no_redirects)
