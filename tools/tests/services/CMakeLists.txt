holdfast_schedule_tests()

# Programs with holdfast::serve, built as users build theirs.
add_executable(test_ledger ledger.cc)
add_executable(test_hosted hosted.cc)
add_executable(test_warden warden.cc)
add_executable(kv ${PROJECT_SOURCE_DIR}/tools/examples/kv/main.cc)
add_executable(test_queue ${PROJECT_SOURCE_DIR}/tools/examples/queue/main.cc)
foreach(program test_ledger test_hosted test_warden test_queue kv)
  target_link_libraries(${program} PRIVATE holdfast::serve holdfast_warnings)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
endforeach()

# Debian's python3, because that is whose gRPC is there.
function(add_service_tests script)
  foreach(case IN LISTS ARGN)
    add_test(NAME services_${case}
      COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
    set_tests_properties(services_${case} PROPERTIES LABELS real TIMEOUT 600
      ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/clients)
  endforeach()
endfunction()

add_service_tests(operating_test.py life rescue blocked exception full_disk first_start hosted)
add_service_tests(calling_test.py commands by_grpc roles plain_member)
