holdfast_schedule_tests()

# The pages of the manual: their commands are typed, and their tables compared with the programs.
function(add_manual_test name script)
  add_test(NAME manual_${name}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${ARGN})
  set_tests_properties(manual_${name} PROPERTIES
    LABELS "real;${once}" TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
endfunction()

add_manual_test(first_cluster tutorial_test.py first-cluster.md)
add_manual_test(first_client tutorial_test.py first-client.md)
add_manual_test(references references.py)
add_manual_test(grpc grpc_page_test.py)

if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  foreach(page first_service property_tests_page)
    add_test(NAME manual_${page}
      COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${page}_test.py ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
    set_tests_properties(manual_${page} PROPERTIES
      LABELS real TIMEOUT 900 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
    holdfast_leave_to_night(installed manual_${page})
  endforeach()
endif()

# The pages for users' test programs.  Debian's python3 is the one that has the module yaml.
add_test(NAME manual_protocols
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/protocols_page_test.py $<TARGET_FILE:primary_backup>)
add_test(NAME manual_your_ci_state_machine
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/your_ci_test.py $<TARGET_FILE:kv_store_test> state_machine)
add_test(NAME manual_your_ci_protocol
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/your_ci_test.py $<TARGET_FILE:primary_backup> protocol)
set_tests_properties(manual_protocols manual_your_ci_state_machine manual_your_ci_protocol PROPERTIES
  LABELS "sim;${once}" TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
