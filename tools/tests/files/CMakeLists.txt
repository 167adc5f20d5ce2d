holdfast_schedule_tests()

set(files_cases pasted unusual_founders all_replaced other_founders grown renewed restored refusals scheduled)
set(advice_cases forgotten_hold lost_id oversized_repeat short_file tail_without_quorum slow_read listener_outage members_port)
set(seeds_cases outlived file_kept mistakes)
set(mistakes_cases leftover_listener leftover_member leftover_newcomer restored_twice
  dropped_write missing_file damaged_identity sound_identities no_coordinator
  other_spelling moved_member unknown_member)
set(safeguards_cases roles roles_without_tls swapped running_copy older_copy_moved damage backups)
set(lifetime_cases story)
foreach(topic files advice seeds mistakes safeguards lifetime)
  foreach(case IN LISTS ${topic}_cases)
    add_test(NAME ${topic}_${case}
      COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
    set_tests_properties(${topic}_${case} PROPERTIES LABELS real TIMEOUT 600
      ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests:${PROJECT_SOURCE_DIR}/tools/tests/manual)
  endforeach()
endforeach()
set_tests_properties(lifetime_story PROPERTIES LABELS long)
list(TRANSFORM files_cases PREPEND files_)
holdfast_leave_to_night(operations ${files_cases})

add_library(seed_name MODULE seed_name.cc)
target_link_libraries(seed_name PRIVATE holdfast_warnings ${CMAKE_DL_LIBS})
target_compile_options(seed_name PRIVATE -fno-sanitize=all)
target_link_options(seed_name PRIVATE -fno-sanitize=all)
set_target_properties(seed_name PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
