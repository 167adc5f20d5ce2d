holdfast_schedule_tests()

# Built as users build theirs.
foreach(source program.cc mistakes.cc)
  cmake_path(GET source STEM name)
  add_executable(users_${name} ${source})
  target_link_libraries(users_${name} PRIVATE holdfast::testing holdfast_warnings)
  set_target_properties(users_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
endforeach()

# users_code_tests(<script> <program> <label> <case>...)
function(users_code_tests script program label)
  foreach(case IN LISTS ARGN)
    add_test(NAME ${script}_${case}
      COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py $<TARGET_FILE:${program}> ${case})
    set_tests_properties(${script}_${case} PROPERTIES LABELS ${label} ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/tests)
  endforeach()
endfunction()

users_code_tests(sim_text users_program sim checks closing_call commands)
users_code_tests(evidence users_program sim counts undecided idle_check progress mutex)
users_code_tests(sim_input holdfast-sim sim nesting as_saved decimal unwritable)
# AddressSanitizer reports an overflow in its own way, and cannot run with little address space.
if(NOT CMAKE_EXE_LINKER_FLAGS MATCHES "sanitize=address")
  users_code_tests(sim_input holdfast-sim sim sizes)
  users_code_tests(sim_text users_program sim sizes)
  users_code_tests(stacks users_program sim seeds checker protocol)
  users_code_tests(stacks users_program real member)
endif()
