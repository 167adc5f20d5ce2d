holdfast_schedule_tests()

# A member inside a program.
add_executable(hosted_sum ${PROJECT_SOURCE_DIR}/tools/examples/replicated_sum.cc)
target_link_libraries(hosted_sum PRIVATE holdfast::member holdfast_warnings)
set_target_properties(hosted_sum PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)

# Debian's python3, because that is whose gRPC is there.
foreach(case chains in_both_files hosted reload standing grpc_files dates hand_over all_expire files process_one)
  add_test(NAME tls_${case}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/certificates_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case}
            $<TARGET_FILE:hosted_sum>)
  set_tests_properties(tls_${case} PROPERTIES
    LABELS real TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
endforeach()
