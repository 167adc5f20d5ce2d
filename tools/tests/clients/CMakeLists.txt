holdfast_schedule_tests()

# Debian's python3, because that is whose gRPC is there.
function(add_client_test name script)
  add_test(NAME ${name}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${ARGN})
  set_tests_properties(${name} PROPERTIES
    LABELS "real;${once}" TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
endfunction()

foreach(fault sigterm sigint sigkill disk_error hand_over connection deadline)
  foreach(stall no_quorum paused_coordinator)
    add_client_test(outcomes_${fault}_${stall} outcomes_test.py ${fault} ${stall})
  endforeach()
  holdfast_leave_to_night(operations outcomes_${fault}_paused_coordinator)
endforeach()

foreach(case limits compression truncated time_to_come keepalive listener listener_roles example)
  add_client_test(grpc_${case} grpc_contract_test.py ${case})
endforeach()

foreach(case cut_off_member cut_off_listener given_upstreams removed_while_away late_repeat
             all_addresses_change move_with_a_silent_member slow_backup other_cluster restored_cluster)
  add_client_test(mishaps_${case} mishaps_test.py ${case})
endforeach()

# These also run with sanitizers.
set_tests_properties(outcomes_sigterm_no_quorum grpc_limits grpc_listener PROPERTIES LABELS real)
